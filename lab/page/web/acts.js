// What can be done to a thing at a moment: each with its line of a lab file and, where the product
// has one, its line of PowerShell.

const fault = (say, words, shell) => ({ say, fault: words, shell });
const order = (say, words, shell) => ({ say, step: words, shell });
/** The name of a group or resource, as lab files and PowerShell both take it. */
const quoted = (name) =>
  (/^[A-Za-z][\w/-]*$/.test(name) ? name : `'${name.replaceAll("'", "''")}'`);

function nodeActs(film, state, name) {
  const scene = state.nodes[name];
  const { networks } = film.topology.machines.find((it) => it.name === name);
  if (scene.life === "off") return [];
  if (scene.life === "frozen") return [fault("Cut its power", `{ node: ${name}, do: power-off }`)];
  const start = (say, how = "", shell = "") =>
    order(say, `{ do: start, node: ${name}${how} }`, `Start-ClusterNode ${name}${shell}`);
  if (scene.life === "stopped") {
    return [
      start("Start its cluster service"),
      start("Start it with ForceQuorum", ", force-quorum: true", " -ForceQuorum"),
      fault("Cut its power", `{ node: ${name}, do: power-off }`, `Stop-VM ${name} -TurnOff`),
    ];
  }
  const remote = (what) => `Invoke-Command ${name} { ${what} }`;
  return [
    fault("Cut its power", `{ node: ${name}, do: power-off }`, `Stop-VM ${name} -TurnOff`),
    fault("Freeze it for 30 s", `{ node: ${name}, do: pause, for: 30s }`, `Suspend-VM ${name}`),
    fault("Kill its cluster service", `{ node: ${name}, do: kill-service }`,
      remote("Stop-Process -Name clussvc -Force")),
    ...networks.map((it) => fault(`Unplug it from ${it}`, `{ nic: ${name}/${it}, do: down }`,
      remote(`Disable-NetAdapter ${it} -Confirm:$false`))),
    scene.quorum !== "held" &&
      start("Let it go on without enough votes", ", force-quorum: true", " -ForceQuorum"),
    scene.state === "Paused"
      ? order("Resume it", `{ do: resume, node: ${name} }`, `Resume-ClusterNode ${name}`)
      : order("Drain it", `{ do: drain, node: ${name} }`, `Suspend-ClusterNode ${name} -Drain`),
    order("Stop its cluster service", `{ do: stop, node: ${name} }`, `Stop-ClusterNode ${name}`),
  ];
}

function groupActs(film, state, name) {
  const group = film.topology.groups.find((it) => it.name === name);
  const scene = state.groups[name];
  if (!group || group.core) return [];
  const live = film.members.filter((it) => lifeOf(state.nodes[it]).is === "up");
  const targets = live.filter((it) => it !== scene.owner).slice(0, 8);
  const own = quoted(name);
  const online = scene.state === "Online";
  const breakable = group.resources.filter((it) => scene.resources[it.name] === "Online");
  return [
    ...targets.map((it) => order(`Move it to ${it}`, `{ do: move, group: ${own}, to: ${it} }`,
      `Move-ClusterGroup ${own} -Node ${it}`)),
    online
      ? order("Take it offline", `{ do: offline, group: ${own} }`, `Stop-ClusterGroup ${own}`)
      : order("Bring it online", `{ do: online, group: ${own} }`, `Start-ClusterGroup ${own}`),
    ...breakable.map((it) => fault(`Its ${it.type} fails (${it.name})`,
      `{ resource: ${quoted(`${name}/${it.name}`)}, do: fail }`,
      `Test-ClusterResourceFailure ${quoted(it.name)}`)),
  ];
}

function networkActs(film, state, name) {
  const on = film.topology.machines.filter((it) => it.member && it.networks.includes(name));
  const names = on.map((it) => it.name);
  const half = Math.ceil(names.length / 2);
  const list = (names) => `[${names.join(", ")}]`;
  const [one, other] = [names.slice(0, half), names.slice(half)];
  const between = `between: [${list(one)}, ${list(other)}]`;
  return [
    fault("It carries nothing any more", `{ network: ${name}, do: down }`),
    other.length > 0 && fault(`Cut it between ${listed(one)} and ${listed(other)}`,
      `{ partition: { ${between}, networks: ${name} } }`),
    fault("It loses a third of all packets", `{ network: ${name}, impair: { loss: 33% } }`),
  ];
}

function routerActs(film) {
  const sites = film.topology.sites.map((it) => `site(${it.name})`);
  return [sites.length > 1 &&
    fault("Cut the sites apart", `{ partition: { between: [${sites.join(", ")}] } }`)];
}

function diskActs(film, state, name) {
  return [
    fault("It answers nothing any more", `{ lun: ${name}, do: offline }`),
    fault("It forgets all reservations", `{ lun: ${name}, do: clear-reservations }`),
  ];
}

function witnessActs(film, state, name) {
  const cut = fault("No node reaches it any more", `{ witness: all, do: unreachable }`);
  return film.topology.witness.kind === "disk" ? diskActs(film, state, name) : [cut];
}

const ACTS = {
  node: nodeActs,
  group: groupActs,
  network: networkActs,
  router: routerActs,
  disk: diskActs,
  witness: witnessActs,
};

/** Everything that makes sense for a thing now. */
function actsFor(kind, film, state, name) {
  const mend = order("Heal all faults", "{ do: heal }");
  return [...ACTS[kind](film, state, name), state.faults.length > 0 && mend].filter(Boolean);
}

/** The menu of a thing; without words for `when` it happens, nothing of it can be done. */
function chooseAct(name, acts, when, done) {
  const copy = (text) => el("button", {
    class: "copy",
    title: `Copy ${text}`,
    "aria-label": `Copy ${text}`,
    click: ({ target }) => navigator.clipboard?.writeText(text).then(() => target.replaceChildren("copied")),
  }, "copy");
  const line = (before, text) => text && el("p", { class: "code" }, el("span", {}, before + text),
    copy(before === "PS> " ? text : before + text));
  const item = (act) => el("li", {},
    el("button", { class: "act", disabled: !when, click: () => (shut(), done(act)) }, act.say),
    line("- fault: ", act.fault), line("- ", act.step), line("PS> ", act.shell));
  const why = when ||
    "This page holds only a recording. To continue, save its lab file and use `looksalive open FILE`.";
  const nothing = "Nothing can be done to it now. Try another node or group.";
  open(name, el("p", {}, acts.length ? why : nothing), el("ul", { class: "acts" }, acts.map(item)));
}
