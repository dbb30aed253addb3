// Runs one entry point of a Generic Script in JScript for a node of the stand-in.
//
//   script-host.cjs STAND-IN NODES SCRIPT RESOURCE ENTRY
//
// The script is the file that the agent has put on the node, unchanged, and Node.js executes it.
// The objects of Windows that it uses are imitated here, and any other one is an error. It is
// loaded again for every entry point, with the calls that Microsoft documents around each.
const fs = require("node:fs");
const path = require("node:path");
const vm = require("node:vm");

const [standIn, nodes, script, resource, entry] = process.argv.slice(2);
const node = process.env.LOOKSALIVE_NODE.split("/").pop();
const CALLS = {
  Open: ["Open", "Close"],
  Online: ["Open", "Online"],
  Offline: ["Offline", "Close"],
  Terminate: ["Open", "Terminate", "Close"],
  Close: ["Open", "Close"],
};

const planted = (fault) => fs.existsSync(path.join(standIn, "planted", fault));
const sleep = (seconds) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, seconds * 1000);

function onHost(file) {
  if (!/^C:\\[^/]*$/.test(file)) throw new Error(`not a path of Windows: ${file}`);
  return path.join(nodes, node, "C", ...file.split("\\").slice(1));
}

function open(file, flags) {
  const handle = fs.openSync(onHost(file), flags);
  return {
    WriteLine: (text) => fs.writeSync(handle, `${text}\r\n`),
    Close: () => fs.closeSync(handle),
  };
}

const OBJECTS = {
  "Scripting.FileSystemObject": {
    FileExists: (file) => fs.existsSync(onHost(file)),
    FolderExists: (folder) => fs.existsSync(onHost(folder)),
    GetParentFolderName: path.win32.dirname,
    DeleteFile: (file) => fs.unlinkSync(onHost(file)),
    CreateTextFile: (file) => open(file, "w"),
    OpenTextFile: (file, mode, create) => open(file, mode === 8 && create ? "a" : "r"),
  },
  "WScript.Shell": {
    ExpandEnvironmentStrings: (text) => text.replace("%SystemRoot%", "C:\\Windows"),
    // Nothing is started: the one command that is known only takes its time.
    Run(command, _window, waits) {
      const pings = /^ping\.exe -n (\d+) 127\.0\.0\.1$/.exec(command);
      if (!pings || !waits) throw new Error(`cannot run ${command}`);
      sleep(pings[1] - 1);
      return 0;
    },
  },
};

function run() {
  const context = vm.createContext({
    Resource: { Name: () => resource, LogInformation: console.error },
    ActiveXObject: function (name) {
      if (!OBJECTS[name]) throw new Error(`cannot create ${name}`);
      return OBJECTS[name];
    },
  });
  vm.runInContext(fs.readFileSync(onHost(script), "latin1"), context, script);
  const results = (CALLS[entry] ?? [entry]).map((name) => context[name]());
  return results.every((it) => it === undefined || it === true || it === 0);
}

// A cluster that fails a resource after a failed LooksAlive, without asking IsAlive.
function withoutSecondOpinion() {
  const mark = path.join(standIn, "looks-alive-failed");
  if (entry === "IsAlive" && fs.existsSync(mark)) {
    fs.unlinkSync(mark);
    return false;
  }
  const healthy = run();
  if (entry === "LooksAlive" && !healthy) fs.writeFileSync(mark, "");
  return healthy;
}

function answer() {
  if (planted(`no-scripts@${node}`) && entry === "Online") return false;
  if (planted(`stop-hangs@${node}`) && entry === "Terminate") sleep(25);
  if (planted(`never-${entry}@${node}`)) return true;
  if (planted("no-second-opinion")) return withoutSecondOpinion();
  if (planted("no-looks-alive") && entry === "LooksAlive") return true;
  return run() || (planted("is-alive-ignored") && entry === "IsAlive");
}

process.exitCode = answer() ? 0 : 1;
