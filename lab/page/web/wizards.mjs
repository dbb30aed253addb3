// Commands that create roles and shares, each of several operations.

/** @import { Click, Cluster, Command } from "./api.js" */
import { quoted as q } from "./actions.mjs";
import { call, createResource, form, names, setProperty, together } from "./commands.mjs";

const STORAGE = "Available Storage";

/** @type {(group: string, name: string, type: string, values: Record<string, string>, providers?: string[]) => Click} */
const resource = (group, name, type, values, providers = []) => together([
  createResource(group, name, type),
  ...Object.entries(values).map(([key, value]) => setProperty({ kind: "resource", name: `${group}/${name}` }, key, value, true)),
  ...providers.map((provider) => call("", "set-dependency", { resource: `${group}/${name}`, provider })),
]);

/** @type {(group: string) => Click} */
const createGroup = (group) => call(`Add-ClusterGroup ${q(group)}`, "create-group", { group });

/** @type {(cluster: Cluster) => Command[]} */
export function newRoles({ resources, networks, nodes }) {
  const free = resources.filter((it) => it.group === STORAGE);
  const fields = { Name: "FS2", Address: networks[0].address.replace(/\d+$/, "130"), "Disk of Available Storage": names(free) };
  return [
    form("Add file server", fields, (group, address, disk) => together([
      createGroup(group),
      // A resource moves only between roles of one owner.
      ...(nodes.length > 1 ? [call("", "move-group", { group, to: free[0]?.owner })] : []),
      call("", "move-resource", { resource: `${STORAGE}/${disk}`, group }),
      resource(group, `IP Address ${address}`, "IP Address", { Address: address }),
      resource(group, group, "Network Name", {}),
      resource(group, `File Server (\\\\${group})`, "File Server", {}, [group, disk]),
      call("", "online-group", { group }),
    ], `Add-ClusterFileServerRole -Name ${q(group)} -StaticAddress ${address} -Storage ${q(disk)}`)),
    form("Create empty role", { Name: "" }, createGroup),
  ];
}

/** @type {(group: string, cluster: Cluster) => Command[]} */
export function newShare(group, { resources }) {
  const own = resources.filter((it) => it.group === group);
  const [host, disk] = [own.find((it) => it.type === "Network Name"), own.find((it) => it.disk)];
  return host && disk ? [form("Add file share", { Name: "Docs", Path: "D:\\Shares\\Docs" }, (name, path) => together([
    resource(group, name, "File Share", { ShareName: name, Path: path }, [host.name, disk.name]),
    call("", "online-resource", { resource: `${group}/${name}` }),
  ], `New-SmbShare -Name ${q(name)} -Path ${q(path)} -ScopeName ${q(String(host.private?.Name))}`))] : [];
}
