// A Generic Script resource that records every call of an entry point, and fails or hangs while a
// flag file says so. JScript 5.8 runs it, so it is ECMAScript 3. It keeps no state in variables,
// because the cluster loads and unloads it as it pleases.
/* global ActiveXObject, Resource */
/* exported Open, Close, Online, Offline, Terminate, LooksAlive, IsAlive */

// @ts-expect-error: JScript has it.
var create = function (name) { return new ActiveXObject(name); };
var files = create("Scripting.FileSystemObject");
var shell = create("WScript.Shell");
var FOR_APPENDING = 8;
// A hang ends by itself, even if nobody removes its flag.
var HANG_MAX_MS = 600000;

function path(suffix) {
  var folder = shell.ExpandEnvironmentStrings("%SystemRoot%") + "\\Cluster\\la-recorder\\";
  // @ts-expect-error: the cluster provides it. Name is documented as a method.
  return folder + Resource.Name() + suffix;
}

function has(flag) {
  return files.FileExists(path("." + flag + ".flag"));
}

// Returns whether the call is on record. A virus scanner may have the file open for a moment.
function record(entry, result) {
  var began = new Date().getTime();
  var why;
  do {
    try {
      var file = files.OpenTextFile(path(".calls"), FOR_APPENDING, true);
      file.WriteLine(began + " " + entry + " " + result + ";");
      file.Close();
      return true;
    } catch (error) {
      why = error.message;
    }
  } while (new Date().getTime() - began < 250);
  // @ts-expect-error: the cluster provides it.
  Resource.LogInformation("cannot record " + entry + ": " + why);
  if (files.FolderExists(files.GetParentFolderName(path("")))) {
    files.CreateTextFile(path(".lost"), true).Close();
  }
  return false;
}

// A script in a cluster has no WScript.Sleep; two pings of loopback take a second.
function hang() {
  var began = new Date().getTime();
  while (has("Hang") && new Date().getTime() - began < HANG_MAX_MS) {
    shell.Run("ping.exe -n 2 127.0.0.1", 0, true);
  }
}

function check(entry) {
  if (has("Hang")) {
    record(entry, "hang");
    hang();
    return true;
  }
  var healthy = !has("Broken") && !has(entry);
  record(entry, healthy ? "ok" : "fail");
  return healthy;
}

function note(entry) {
  record(entry, "ok");
  return true;
}

function Online() {
  if (has("Broken")) {
    files.DeleteFile(path(".Broken.flag"));
  }
  return record("Online", "ok");
}

function Open() { return note("Open"); }
function Close() { return note("Close"); }
function Offline() { return note("Offline"); }
function Terminate() { return note("Terminate"); }
function LooksAlive() { return check("LooksAlive"); }
function IsAlive() { return check("IsAlive"); }
