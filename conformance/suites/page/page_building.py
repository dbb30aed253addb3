"""The builder, the editor and the audit, on a served page or on the static one."""

import json
import os
import re
import zipfile

from page_driver import check


def add(page, kind, name="", **fields):
    form = f"[data-add={kind}]"
    if name:
        page.type(f"{form} input", name)
    for field, value in fields.items():
        page.select(f"{form} [name={field}]", value)
    page.click(f"{form} button")
    check(not page.text("dialog[open]"), page.text("dialog[open]"))


def two_sites_are_built_cut_and_exported(suite, address):
    page = suite.open(address)
    page.click("[data-lab=two-node-disk-witness]")
    page.tool("Build")
    page.button("Start empty")
    page.sees("#map", "No nodes yet")
    for site in ["east", "west"]:
        add(page, "site", site)
    for site in ["east", "east", "west", "west"]:
        add(page, "node", site=site)
    page.select("[name=Witness]", "cloud")
    add(page, "role", "web")
    page.sees("#votes", "5 of 5 votes")
    page.picture("built")
    check(not page.violations(), page.violations())
    page.act("router wan", "Cut the link between the sites")
    page.call("player", "it.go(Infinity)")
    page.sees("#votes", "✓ quorum")
    page.picture("built-and-cut")
    owner = page.run("document.querySelector('.chip.online:not(.core)').parentNode.dataset.node")
    quorate = page.run("""[...document.querySelectorAll('[data-quorum=good]')]
      .map(it => it.dataset.node)""")
    check(quorate in (["n1", "n2"], ["n3", "n4"]) and owner in quorate, (quorate, owner))
    page.tool("Copy as lab file")
    runs_alike(suite, page, owner, quorate)
    page.press("Escape")
    page.select("[name=Witness]", "share")
    check(page.count(".router.hurt") == 1, "the cut is not played on the changed lab")
    page.button("Clear the scenario")
    page.sees("#votes", "5 of 5 votes")


def runs_alike(suite, page, owner, quorate):
    """The program passes the exported lab with the page's outcome, and fails it with another."""
    lab = page.value("dialog textarea")
    out = ", ".join(sorted({"n1", "n2", "n3", "n4"} - set(quorate)))
    for expectation in [f"role: web, is: online, node: {owner}", f"not-quorate, where: [{out}]"]:
        check(expectation in lab, f"{expectation} is not in {lab}")
    report = suite.looksalive("run", suite.write("built.lab.yaml", lab), "--format", "json")
    failovers = page.call("store", "state.run.report.failovers")
    check(json.loads(report)["failovers"] == failovers, f"{failovers} are not those of {report}")
    wrong = lab.replace(f"where: [{out}]", f"where: [{', '.join(quorate)}]")
    suite.looksalive("run", suite.write("wrong.lab.yaml", wrong), code=1)


def the_lab_file_is_edited(suite, address):
    page = suite.open(address + "#build")
    for _ in range(3):
        add(page, "node")
    good = page.value("#yaml")
    page.type("#yaml", good.replace("n3: { networks", "n3: { netwroks"))
    page.sees("#diagnostics", "netwroks")
    line = next(at for at, it in enumerate(good.split("\n"), 1) if "n3:" in it)
    check(page.count(f".mark.error[data-line='{line}']") > 0, page.text("#diagnostics"))
    check(page.count(".card") == 3, "the last valid picture is gone")
    page.picture("editor-error")
    check(not page.violations(), page.violations())
    page.type("#yaml", good.replace("  n3:", "  # typed by hand\n  db1:"))
    page.sees("#lab", "db1")
    page.wait()
    page.click("[aria-label='Remove node n1']")
    page.select("[name=Release]", "2016")
    page.sees("#about", "Windows Server 2016")
    text = page.value("#yaml")
    check("# typed by hand" in text and "n1:" not in text and page.count(".card") == 2, text)
    page.select("[name=Release]", "2012")
    page.select("[name=Witness]", "cloud")
    check(re.search(r"cloud.*2016", page.text("dialog[open]"), re.I), page.text("dialog"))
    page.press("Escape")
    page.until("document.querySelector('[name=Witness]').value === 'none'")
    for _ in range(3):
        page.click("#builder button", "Undo")
    check(page.count(".card") == 3 and "db1" in page.value("#yaml"), page.value("#yaml"))
    drop(page, suite.write("broken.lab.yaml", "lab: 6\nname: [\n"))
    page.sees("#map", "once the lab file is valid")
    drop(page, "topologies/two-site-stretch.lab.yaml")
    page.sees("#lab", "client-w")
    check("CLU-STRETCH" in page.value("#yaml"), "the dropped lab is not in the editor")


def logs_are_explained(suite, page):
    path = "fixtures/logs/silent-node.txt"
    page.tool("Read logs")
    page.type("#logs textarea", "nothing of use")
    page.click("#logs button", "Read")
    page.sees("#logs [role=status]", "no row has the form")
    check(not page.violations(), page.violations())
    drop(page, saved_by_powershell(suite, path))
    report = json.loads(suite.looksalive("why", path, "--format", "json"))
    page.sees("#incidents", report["incidents"][0]["summary"])
    page.sees("#down", report["recovery"]["steps"][-1]["commands"][0])
    with zipfile.ZipFile(f"{suite.folder}/logs.zip", "w", zipfile.ZIP_DEFLATED) as archive:
        archive.write(path, "cluster.log")
    drop(page, archive.filename)
    page.sees("#incidents", "logs.zip/cluster.log")
    page.picture("why")
    page.reload()
    page.sees("#incidents", "logs.zip/cluster.log")
    check(not page.violations(), page.violations())
    page.click("#incidents button", "Replay: power-off of sql2")
    page.sees("h1", "power-off of sql2")


def a_listing_is_audited(suite, address):
    page = suite.open(address + "#audit")
    page.page.ask("Network.enable")
    page.until("document.querySelector('#listing')?.id")
    check(not page.violations(), page.violations())
    page.type("#listing textarea", "Get-ClusterNode\nnothing of use")
    page.click("#listing button", "Audit")
    page.sees("#listing [role=status]", "nothing here was printed by Get-ClusterNode")
    path = "fixtures/listings/one-possible-owner.txt"
    with open(path, encoding="utf-8") as file:
        page.type("#listing textarea", file.read())
    page.click("#listing button", "Audit")
    report = json.loads(suite.looksalive("audit", path, "--format", "json", code=1))
    page.sees("#audit", f"Audit of {report['cluster']}: ✕ failed")
    page.sees("#audit", report["findings"][0]["change"].replace("`", ""))
    page.wait()
    check(page.count(".card") > 1 and page.count(".chip.online") > 1, "there is no picture")
    page.picture("audit")
    page.reload()
    page.sees("#audit", f"Audit of {report['cluster']}")
    check(not page.violations(), page.violations())
    page.button("Replay it")
    check(page.count(".card.off") == 1, "the finding's failure is not shown")
    path = "fixtures/listings/partner-down.txt"
    report = json.loads(suite.looksalive("audit", path, "--format", "json", code=1))
    drop(page, path)
    page.sees("#audit", report["findings"][0]["fix"]["powershell"])
    drop(page, saved_by_powershell(suite, "fixtures/listings/real-names.txt"))
    page.sees("#audit", "✓ passed")
    page.sees("#audit > p.small", "The pass rests on the usual value")
    check(page.count("#audit h3") == 0, "a sound cluster has a finding")
    logs_are_explained(suite, page)
    return page


def saved_by_powershell(suite, path):
    """A copy of a listing as `>` of Windows PowerShell writes it."""
    with open(path, encoding="utf-8") as file:
        text = file.read().replace("\n", "\r\n")
    with open(f"{suite.folder}/listing.txt", "wb") as file:
        file.write(text.encode("utf-16"))
    return file.name


def drop(page, path):
    data = {"items": [], "files": [os.path.abspath(path)], "dragOperationsMask": 1}
    for kind in ["dragEnter", "dragOver", "drop"]:
        page.page.ask("Input.dispatchDragEvent", type=kind, x=300, y=300, data=data)
