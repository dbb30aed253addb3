"""One history: every action is a step with its outcome, and the page has no rules of its own."""

import json
import os
import signal
import subprocess

from page_building import add, drop
from page_driver import Suite, Tab, check, link
from page_manager import (
    LAPTOP,
    close_dialog,
    confirm,
    create_cluster,
    fill,
    open_lab,
    open_menu,
    start_screen,
    use,
)

PAIR = "two-node-disk-witness"
DESCRIPTION = {"common Description": "for the shop"}


def copied(suite: Suite, page: Tab) -> str:
    """The lab file of Tools, which has to pass."""
    page.tool("Copy as lab file")
    text: str = page.value("dialog textarea")
    close_dialog(page)
    suite.looksalive("run", suite.write("copy.lab.yaml", text))
    return text


def set_in_picture(page: Tab, key: str, fields: dict[str, str]) -> None:
    page.click(f"[data-key='{key}']", button="right")
    page.choose("Properties")
    fill(page, fields)
    check(not confirm(page), fields)


def sheets_and_wizards_are_steps(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click(f"[data-lab={PAIR}]")
        use(page, "roles", "fs1", "Properties", DESCRIPTION)
        use(page, "cluster", "CLU1", "Configure quorum", {"kind": "none"})
        text = copied(suite, page)
        check("for the shop" in text and "do: quorum" in text, text)
        page.tool("Build")
        set_in_picture(page, "group fs1", {"common Description": "built"})
        check(page.count("#builder") and "built" in copied(suite, page), "the builder has closed")
        page.home()
        create_cluster(page)
        use(page, "cluster", "CLUSTER1", "Add role > Virtual machine", {})
        check("VM1" in copied(suite, page), "the wizard is no step")
        page.home()
        page.button("Audit a sample")
        node = page.run("document.querySelector('.card').dataset.node")
        set_in_picture(page, f"node {node}", DESCRIPTION)
        check(page.count("#audit"), "the findings are gone")
        page.click("[data-key=undo]")
        check(page.count("#audit") and page.call("store", "!state.request.acts.length"), "undo")


def a_rewind_shows_the_past_and_acts_there(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click(f"[data-lab={PAIR}]")
        use(page, "roles", "fs1", "Properties", DESCRIPTION)
        page.act("node n1", "Cut its power")
        page.click("[data-key=last]")
        page.show("events")
        page.sees("#list", "1135")
        page.call("player", "it.goToTime(2000)")
        page.sees("#list h2", "(0)")
        page.show("log")
        page.until("document.querySelector('#cluster-log').textContent")
        early = len(page.text("#cluster-log"))
        page.click("[data-key=last]")
        page.until(f"document.querySelector('#cluster-log').textContent.length > {early}")
        use(page, "roles", "fs1", "Remove", {})
        page.call("player", "it.goToTime(2900)")
        page.show("disks")
        page.sees("#list", "diskOnlinefs1")
        page.show("roles")
        page.sees("#details", "Physical Disk")
        use(page, "nodes", "n2", "Pause > Do not drain")
        check(page.texts("#history li button") == ["0:02"], page.texts("#history li"))
        page.sees("#note", "takes back 3 later actions")
        # The drawing follows the note a frame later, and may move the button under the click.
        page.settle()
        page.click("[data-key=undo]")
        check(page.count("#history li") == 3, "the later actions are lost")


def a_refusal_is_a_step(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click(f"[data-lab={PAIR}]")
        use(page, "nodes", "n2", "Pause > Do not drain")
        check("5071" in use(page, "nodes", "n1", "Pause > Drain roles"), "the drain succeeds")
        page.sees("#history li", "Not done: Drained n1Error 5071")
        check("line 0" not in page.text("#story"), page.text("#story"))
        for _ in range(2):
            page.click("[data-key=undo]")
        page.act("node n2", "Cut its power")
        page.click("[data-key=last]")
        check(use(page, "roles", "fs1", "Move > Best"), "the move succeeds")
        check("refused" in copied(suite, page), "the copy lacks the refusal")
        for lab, node in [("virtual-machines", "n1"), ("replica-moves", "")]:
            page.home()
            open_lab(page, "Labs", lab)
            first = node or page.run("document.querySelector('.card').dataset.node")
            page.act(f"node {first}", "Cut its power")
            page.click("[data-key=last]")
            copied(suite, page)


def new_names_are_followed(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click(f"[data-lab={PAIR}]")
        use(page, "roles", "fs1", "Properties", {"common Name": "Müller’s shop"})
        page.sees("#details h2", "Müller’s shop")
        lanes = page.texts("#lanes .groups > title")
        check("Müller’s shop" in lanes and "fs1" not in lanes, lanes)
        page.click("#actions")
        page.choose("Stop role")
        page.sees("#shell", "Stop-ClusterGroup 'Müller’’s shop'")
        page.call("player", "it.goToTime(2900)")
        page.sees("#details h2", "fs1")
        page.click("[data-key=last]")
        check(not use(page, "networks", "lan", "Properties", {"common Name": "office"}), "refused")
        check(not use(page, "networks", "lan", "Properties", {"common Role": "1"}), "refused")
        page.sees("#list", "officeUpCluster Only")
        page.sees("#lab .network", "office10.10.1.0/24 · Cluster Only")


def quorum_is_judged_by_the_cluster(suite: Suite) -> None:
    with start_screen(suite) as page:
        open_lab(page, "Labs", "three-node-disk-only")
        page.click("#tree button", "Configure quorum")
        page.sees(".outcome", "It stops if witness fails.")
        close_dialog(page)
        page.home()
        page.click(f"[data-lab={PAIR}]")
        check(not use(page, "cluster", "CLU1", "Configure quorum", {"only": True}), "refused")
        page.click("#tree button", "Configure quorum")
        check(page.count("[name=only]:checked") == 1, "the choice is not shown")


def the_builder_takes_labs_with_variables(suite: Suite) -> None:
    with start_screen(suite) as page:
        for lab in ["sixteen-nodes", "stretch-dev", "four-node-file-share-witness"]:
            open_lab(page, "Labs", lab)
            nodes = page.count(".card")
            page.tool("Build")
            field = "[name=SameSubnetThreshold]"
            page.type(field, "15")
            page.press("Enter")
            page.sees("#editor", "missed: 15")
            page.wait()
            page.type(field, "9999")
            page.press("Enter")
            page.sees("dialog[open]", "did not work")
            close_dialog(page)
            page.until(f"document.querySelector({field!r}).value === '15'")
            page.reload()
            page.sees("#editor", "missed: 15")
            check(page.count(".card") == nodes, lab)
            page.home()


def findings_and_logs_say_what_they_are(suite: Suite) -> None:
    with start_screen(suite) as page:
        drop(page, "fixtures/audit/instance-at-level-zero.txt")
        page.sees("h1", "Audit of")
        drop(page, "fixtures/audit/cluster-name-has-failed.txt")
        page.sees("#audit > #broken", "Broken now")
        page.home()
        page.button("Audit a sample")
        headline = page.text("#audit h3").removeprefix("1. ")
        page.button("Replay it")
        said = page.call("player", """(async () => {
          const all = [];
          for (const [sentence, { frame, time }] of state.run.sentences.entries()) {
            await it.go(frame, { sentence, time });
            all.push(document.querySelector('#story').textContent);
          }
          return all.join();
        })()""")
        check(headline in said and "The step in" not in said, said)
        page.home()
        page.button("Explain a sample")
        page.sees("#sample", "This is a sample")
        page.click("#incidents button", "Replay")
        page.sees("#assumed", "assumed")
        page.home()
        page.button("Read yours")
        check(not page.count("#incidents"), "the sample's result stays")


def forms_offer_only_what_can_work(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click(f"[data-lab={PAIR}]")
        page.click("#list button", "Add role")
        page.sees(".menu [aria-disabled]", "File server…Needs a disk")
        page.press("Escape")
        for name, fields, words in [
            ("fs1/ip", {"private Address": "10.10.1.1"}, "is the address of n1"),
            ("fs1/ip", {"common RestartThreshold": "1,000"}, "without a separator"),
        ]:
            check(words in use(page, "roles", name, "Properties", fields), words)
        page.home()
        create_cluster(page)
        use(page, "disks", "san/disk2", "Add to the cluster", {})
        use(page, "disks", "san/disk2", "Add to Cluster Shared")
        open_menu(page, "cluster", "CLUSTER1")
        page.choose("Add role > Virtual machine")
        page.sees("[name=Volume]", r"C:\ClusterStorage\Volume1")
        check(not confirm(page), "the guest is refused")
        page.act("disk san/disk2", "Make its LUN fail")
        page.button("+ 10 min")
        page.show("roles")
        page.sees("#list", "VM1Paused-Critical")


def nodes_and_the_cluster_come_to_an_end(suite: Suite) -> None:
    cluster = ("cluster", "CLUSTER1")
    with start_screen(suite) as page:
        create_cluster(page)
        for _ in range(3):
            use(page, *cluster, "Add node", {})
        use(page, "nodes", "SVR4", "Shut Windows down")
        page.click("[data-key=last]")
        page.sees("[data-node=SVR4] .state", "off")
        for node in ["SVR4", "SVR3"]:
            check(not use(page, "nodes", node, "Evict", {}), node)
            check(page.count(f"[data-machine={node}]") == 1, f"{node} is no spare server")
            check(node not in page.text("#list") + page.text("#votes"), f"{node} stays")
        check(not use(page, *cluster, "Shut down cluster", {}), "it does not stop")
        check(page.texts(".card .state") == ["no service"] * 2, page.text("#lab"))
        check(not use(page, *cluster, "Start cluster"), "it does not start")
        check(page.texts(".card .state") == ["Up"] * 2, page.text("#lab"))
        use(page, "cluster", "SVR4", "Power it on")
        check(not use(page, *cluster, "Destroy cluster", {}), "it is not destroyed")
        page.button("+ 10 min")
        check((page.count(".card"), page.count("[data-machine^=SVR]")) == (0, 4), page.text("#lab"))
        copied(suite, page)


def a_link_of_the_fourth_version_opens(suite: Suite) -> None:
    """As 1d8f1182 wrote them: actions in the scenario, and then an administrator's."""
    stop = {"do": "cluster", "wait": 180, "operation": {"action": "offline-group", "group": "fs1"}}
    acts = [{"at": 3000, "fault": "{ node: n2, do: power-off }", "shell": "Stop-VM n2 -TurnOff"}]
    history = [{"text": "Stop-ClusterGroup fs1", "label": "Stopped fs1", "requests": [stop]}]
    with suite.served() as address, open(f"topologies/{PAIR}.lab.yaml", encoding="utf-8") as lab:
        place = {"lab": lab.read(), "acts": acts, "until": 60000, "history": history, "time": 9e4}
        page = suite.open(address + link(version=4, **place))
        page.sees("#list", "fs1Offline")
        page.sees("[data-node=n2] .state", "off")
        check(page.texts("#history li button") == ["1:00", "0:03"], page.texts("#history li"))


def a_link_of_the_fifth_version_opens(suite: Suite) -> None:
    """As 0.3.0 wrote it, 20 s after a move and a power loss."""
    with suite.served() as address, open("fixtures/released/link-5.txt", encoding="utf-8") as file:
        page = suite.open(address + file.read().strip())
        page.sees("#list", "fs1OnlineFile Servern2")
        page.sees("[data-node=n1] .state", "off")
        check(page.texts("#history li button") == ["0:05", "0:03"], page.texts("#history li"))


def a_running_lab_reconnects(suite: Suite) -> None:
    def loses_contact() -> None:
        page.sees("#lost-contact", "is lost")
        check(not page.count("[data-health=good], .good:not(.icon)"), "something is green")

    suite.looksalive("up", "real-time", "--wait")
    try:
        with suite.served("--live") as address:
            page = suite.open(address, LAPTOP)
            suite.looksalive("stop")
            loses_contact()
            suite.looksalive("start")
            page.sees("[data-node=n2] .state", "Up")
            node = json.loads(suite.looksalive("inspect", "--format", "json"))["nodes"][1]
            daemon = int(subprocess.check_output(["ps", "-o", "ppid=", str(node["process"])]))
            os.kill(daemon, signal.SIGSTOP)
            try:
                loses_contact()
            finally:
                os.kill(daemon, signal.SIGCONT)
            page.sees(".clock", "Live")
    finally:
        suite.looksalive("down")


def unfinished_text_outlasts_a_reload(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.button("Open the builder")
        add(page, "site", "east")
        page.reload()
        check("east" in page.value("#yaml"), "a lab without a node is gone")
        add(page, "node")
        typed = page.value("#yaml") + "wrong: [\n"
        page.type("#yaml", typed)
        page.page.reload()
        page.wait()
        check(page.value("#yaml") == typed and page.count(".card") == 1, page.value("#yaml"))
        drop(page, f"topologies/{PAIR}.lab.yaml")
        page.sees("#editor", "CLU1")
        page.wait()
        page.click("#builder button", "Undo")
        check(page.value("#yaml") == typed, "the former lab cannot be had back")
        page.home()
        page.click("[data-lab=what-is-a-cluster]")
        page.home()
        page.click("[data-work=draft]")
        check(page.value("#yaml") == typed, "the built lab is not listed")
        check("wrong: [" in page.call("work", "it.workFile()"), "it is not in the work file")


CASES = [
    sheets_and_wizards_are_steps, a_rewind_shows_the_past_and_acts_there, a_refusal_is_a_step,
    new_names_are_followed, quorum_is_judged_by_the_cluster, the_builder_takes_labs_with_variables,
    findings_and_logs_say_what_they_are, forms_offer_only_what_can_work,
    nodes_and_the_cluster_come_to_an_end, a_link_of_the_fourth_version_opens,
    a_link_of_the_fifth_version_opens, unfinished_text_outlasts_a_reload,
]
