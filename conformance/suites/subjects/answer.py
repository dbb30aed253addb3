"""answer.py WORD CODE COMMAND...: types WORD when the command asks; it must end with CODE."""

import os
import pty
import subprocess
import sys
import time

word, code, *command = sys.argv[1:]
ours, theirs = pty.openpty()
with subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs) as process:
    os.close(theirs)
    printed, asked = b"", False
    try:
        while chunk := os.read(ours, 1 << 16):
            printed += chunk
            if not asked and (b"[y/N]" in printed or b"begin:" in printed):
                asked = True
                time.sleep(2)  # Wine sets the mode of the terminal only when the program reads.
                os.write(ours, f"{word}\r".encode())
    except OSError:
        pass  # Linux reports the end of a terminal as an error.
print(printed.decode(errors="replace"))
sys.exit(not asked or process.returncode != int(code))
