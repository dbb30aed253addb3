"""Writes or reads a file on the share of passwords.lab.yaml with an SMB library of Python.

    libraries.py impacket|pysmb|smbprotocol write|read PASSWORD

Logs on once with each form of the user's name, and prints the three results in a line: `written`,
the text of the file, or `refused` for a wrong password. Any other error ends the program.
"""

import io
import sys

SERVER = "10.20.1.101"
SHARE = "data"
LOGON_FAILURE = 0xC000006D
USERS = {"plain": "anna", "domain": "CORP\\anna", "principal": "anna@corp.example"}


def impacket(user: str, password: str, name: str, text: bytes | None) -> bytes:
    from impacket.smbconnection import SessionError, SMBConnection

    domain, _, user = user.rpartition("\\")
    connection = SMBConnection(SERVER, SERVER)
    try:
        connection.login(user, password, domain)
    except SessionError as error:
        if error.getErrorCode() != LOGON_FAILURE:
            raise
        return b"refused"
    if text is not None:
        connection.putFile(SHARE, name, io.BytesIO(text).read)
        return b"written"
    found = io.BytesIO()
    connection.getFile(SHARE, name, found.write)
    return found.getvalue()


def pysmb(user: str, password: str, name: str, text: bytes | None) -> bytes:
    from smb.SMBConnection import SMBConnection

    domain, _, user = user.rpartition("\\")
    connection = SMBConnection(user, password, "pc", "FS", domain, is_direct_tcp=True)
    if not connection.connect(SERVER, 445):
        return b"refused"
    if text is not None:
        connection.storeFile(SHARE, name, io.BytesIO(text))
        return b"written"
    found = io.BytesIO()
    connection.retrieveFile(SHARE, name, found)
    return found.getvalue()


def smbprotocol(user: str, password: str, name: str, text: bytes | None) -> bytes:
    import smbclient
    from smbprotocol.exceptions import LogonFailure

    smbclient.reset_connection_cache()
    try:
        smbclient.register_session(SERVER, user, password)
    except LogonFailure:
        return b"refused"
    path = f"//{SERVER}/{SHARE}/{name}"
    if text is not None:
        with smbclient.open_file(path, "wb") as file:
            file.write(text)
        return b"written"
    with smbclient.open_file(path, "rb") as file:
        return bytes(file.read())


def main() -> None:
    library, action, password = sys.argv[1:]
    use = {"impacket": impacket, "pysmb": pysmb, "smbprotocol": smbprotocol}[library]
    results = [
        use(user, password, f"{library}-{form}", form.encode() if action == "write" else None)
        for form, user in USERS.items()
    ]
    print(b" ".join(results).decode())


if __name__ == "__main__":
    main()
