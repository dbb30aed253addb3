// Evaluated in the page: steps through every sentence of the open lab, and compares its words with
// what is drawn. Gives the number of sentences, and those that are contradicted or not understood.
(async () => {
  const { state } = await import("page/store.mjs");
  const { go } = await import("page/player.mjs");
  const all = (selector, within = document) => [...within?.querySelectorAll(selector) ?? []];
  const text = (selector) => document.querySelector(selector)?.textContent ?? "";
  const word = (node) => (document.querySelector(`[data-machine="${node}"], [data-node="${node}"]`)?.dataset.state ?? "").split(",")[0];
  const counts = (kind, ...words) => all(`.countdown.${kind}`).some((it) => words.every((one) => it.textContent.includes(one)));
  const hasWitness = (node) => all(`.side[data-nodes~="${node}"] .coin.here`).some((it) => it.textContent.includes("witness"));
  const chip = (role, node) => document.querySelector(`[data-node="${node}"] [data-key="group ${role}"]`);
  const holder = (disk) => all(`.thing[data-key$=" ${disk}"]`).map((it) => it.dataset.holder).find(Boolean);
  const hasCopy = (words) => all(".thing.disk title").some((it) => it.textContent.endsWith(words));
  const siteOf = (node) => state.run.topology.machines.find((it) => it.name === node).site;
  const witness = () => document.querySelector(".thing.witness")?.dataset.holder;
  const tally = (node) => text(`.side[data-nodes~="${node}"] .tally`);
  const tallies = () => all(".tally").map((it) => it.textContent);
  const isRunning = (node) => !["off", "no service", ""].includes(word(node));

  /** Sentences with what has to be drawn; a first group named `node` also stands for "the same". */
  const CLAIMS = [
    [/^(?<node>\S+) (?:loses power|is shut down)/, (node) => word(node) === "off"],
    [/^(?<node>\S+) (?:crashes and )?restarts/, (node) => word(node) === "no service"],
    [/^(?<node>\S+) has power again/, (node) => word(node) !== "off"],
    [/^(?<node>\S+) freezes/, (node) => word(node) === "frozen"],
    [/^(?<node>\S+) goes on\./, (node) => word(node) !== "frozen"],
    [/^(?<node>\S+) ends its cluster service/, (node) => !isRunning(node)],
    [/^The process of the cluster service on (?<node>\S+) dies/, (node) => !isRunning(node)],
    [/^The cluster service of (?<node>\S+) starts/, isRunning],
    [/^(?<node>\S+) joins the cluster/, (node) => ["Up", "Paused"].includes(word(node))],
    [/^(?<node>\S+) is drained/, (node) => word(node) === "Paused" && !all(`[data-node="${node}"] .chip.online`).length],
    [/^(?<node>\S+) is (isolated|quarantined)/, (node, is) => text(`[data-node="${node}"]`).toLowerCase().includes(is)],
    [/^(?<node>\S+) is detected as down/, (node) => !all(".side").length || all(".side").some((side) =>
      !all(".coin.here", side).some((it) => it.textContent.trim().split(/[\s,]+/).includes(node)))],
    [/^The cluster is formed/, () => tallies().some((it) => /✓|forced|doubt/.test(it))],
    [/^Quorum: (\d+ of \d+ votes)/, (votes) => tallies().some((it) => it.includes(votes) && /✓|doubt/.test(it))],
    [/^(?<node>\S+) has no quorum: (\d+ of \d+ votes)/, (node, votes) =>
      tally(node).includes(votes) && tally(node).includes("no quorum") && text(`[data-node="${node}"] .quorum`).includes("no quorum")],
    [/^(?<node>\S+) runs with forced quorum, with (\d+ of \d+ votes)/, (node, votes) =>
      tally(node).includes(votes) && tally(node).includes("forced")],
    [/^(?<node>\S+) has (\d+) of (\d+) needed votes/, (node, have, needed) =>
      new RegExp(`^${have} of \\d+ votes, ${needed} needed: … the witness`).test(tally(node).trim())],
    [/^The witness votes for (?<node>[^\s.]+)/, (node) => witness() === node],
    [/^The witness does not vote for (?<node>[^\s.]+)/, (node) => witness() !== node],
    [/^(?<node>\S+) (?:cannot reach the witness|finds that the witness has failed)/, (node) => !hasWitness(node)],
    [/^(?<node>\S+) challenges the owner of (\S+)\./, (node, disk) => counts("challenge", `${node} challenges`, disk)],
    [/^(?<node>\S+) (?:does not get|has lost) (\S+\/\S+)\./, (node, disk) => holder(disk) !== node],
    [/^(?<node>\S+) has (\S+\/\S+)\./, (node, disk) => holder(disk) === node],
    [/^The network is partitioned/, () => all(".network.hurt").length > 0],
    [/^(.+?) (?:starts on|(?:moves|fails over) from \S+ to) ([^\s.]+)\./, (role, node) => chip(role, node)],
    [/^(.+) is online on ([^\s.]+)/, (role, node) => chip(role, node)?.matches(".online")],
    [/^(.+) is (offline|only partly online)\.$/, (role) => all(`.chip[data-key="group ${role}"]:not(.online)`).length === 1],
    [/^(.+) is now called (.+)\.$/, (old, role) => !all(`[data-key="group ${old}"]`).length && all(`.chip[data-key="group ${role}"]`).length],
    [/^(.+) is removed\.$/, (role) => !all(`.chip[data-key="group ${role}"]`).length],
    [/^(.+) has failed on ([^\s.]+)/, (role, node) => !chip(role, node)?.matches(".online")],
    [/^looksalive holds (.+) back/, (role) => counts("lost-owner", role)],
    [/^No (?:other )?node that is up may own (.+)\./, (role) => all(`.chip:not(.online)[data-key="group ${role}"]`).length === 1],
    [/^The replica of .+ on (\S+) is (PRIMARY|suspended)/, (node, is) => text(`[data-node="${node}"] .replica`).includes(is.toUpperCase())],
    [/^The (?:replica|lease) of .+ on (\S+) (?:is not failover ready|has expired)/, (node) => !text(`[data-node="${node}"] .replica`).includes("PRIMARY")],
    [/^The load balancer sends the clients of (.+) to ([^\s.]+)/, (role, node) => chip(role, node)?.matches(".online")],
    [/^The probe port of (.+) is in use on ([^\s.]+)/, (role, node) => !chip(role, node)?.matches(".online")],
    [/^The copy of .+ at (\S+) becomes the source/, (node) => hasCopy(`${siteOf(node)}: source`)],
    [/^The copy of .+ at (\S+) does not take over/, (node) => hasCopy(": source") && !hasCopy(`${siteOf(node)}: source`)],
    [/^The other copy of .+ is (behind|in sync)/, (is) => hasCopy(`: ${is}`)],
    [/^The destination of .+ is forced to be the source/, () => hasCopy(": source") && hasCopy(": behind")],
    [/^The guest of (.+) boots on ([^\s.]+)/, (role, node) => chip(role, node)],
    [/^The guest of (.+) is Paused-Critical/, (role) => text(`[data-key="group ${role}"]`).includes("Paused-Critical")],
    [/^(?:A live|The) migration of (.+) (?:starts|has failed)/, (role) => all(`.card [data-key="group ${role}"]`).length === 1],
  ];
  /** These tell what was asked or decided, and claim no state. */
  const EVENTS = new RegExp([
    "^An administrator:", "^Something breaks:", "^The fault is healed", "is asked to stop", "^(LooksAlive|IsAlive) of ",
    "will be restarted on the same node", "has used up its", "could not be drained", "is evicted", "has lost acknowledged writes",
  ].join("|"));

  function isTrue(said, also) {
    const [pattern, holds] = CLAIMS.find(([it]) => it.test(said)) ?? [];
    if (!pattern) return EVENTS.test(said);
    const found = pattern.exec(said);
    return [found[1], ...(found.groups ? also : [])].every((first) => holds(first, ...found.slice(2)));
  }

  /** Lines that only the summary has. The sentences that one of them groups are checked one by one. */
  const SUMMARY_CLAIMS = [
    [/^(\d+) .* are Unmonitored/, (count) => all(".card .chip").filter((it) => it.textContent.includes("Unmonitored")).length >= count],
    [/^(.+) is Unmonitored/, (role) => text(`.card [data-key="group ${role}"]`).includes("Unmonitored")],
    [/^([\w, ]+) lose power/, (nodes) => nodes.split(", ").every((it) => word(it) === "off")],
    [/^([\w, ]+) have no quorum/, (nodes) => nodes.split(", ").every((it) => tally(it).includes("no quorum"))],
  ];
  const isTrueLine = (said) => SUMMARY_CLAIMS.every(([pattern, holds]) => !pattern.test(said) || holds(pattern.exec(said)[1]));

  const contradicted = [];
  for (const [sentence, { frame, also, time, number, event }] of state.run.sentences.entries()) {
    // A node with many roles names the selected one.
    const role = state.run.topology.groups.filter((it) => ` ${event.say}`.replace(/[.,]( |$)/g, " ").includes(` ${it.name} `)).at(-1);
    state.selected = role && { kind: "group", name: role.name };
    await go(frame, { sentence, time });
    const said = text("#story .say");
    if (!(number === undefined ? isTrueLine(said) : isTrue(said, also))) contradicted.push(`${state.time} ms: ${said} | ${tallies().join(" | ")}`);
  }
  return [state.run.sentences.length, contradicted];
})();
