"""Sheets and wizards: present values, refusals, witnesses, new roles and validation."""

from page_driver import check
from page_manager import (
    close_dialog,
    confirm,
    create_cluster,
    fill,
    is_accessible,
    open_lab,
    open_menu,
    start_screen,
    use,
)

# Opens every sheet that edits something, shows each of its tabs, and submits it untouched. Gives
# the number of sheets, and what was wrong with them.
UNTOUCHED = """(async () => {
  const { ask } = await import('page/queries.mjs');
  const { LISTS, resourceRows } = await import('page/lists.mjs');
  const { openSheet } = await import('page/sheet.mjs');
  const { closeDialog } = await import('page/dialogs.mjs');
  const drawn = () => new Promise(done => setTimeout(done));
  const all = selector => [...document.querySelectorAll(selector)];
  const scene = { run: state.run, now: state.run.snapshots[state.frame] };
  const [{ snapshot }, history] = [await ask({ do: 'snapshot' }), state.request];
  const objects = [...Object.values(LISTS).flatMap(list => list.rows(scene)),
    ...scene.run.topology.groups.flatMap(role => resourceRows(scene, role.name))];
  const leaves = some => some.flatMap(one => one.entries ? leaves(one.entries) : [one]);
  const sheets = objects.flatMap(one => leaves(it.menuOf(scene, one).flat()))
    .map(one => one.sheet?.(snapshot, scene)).filter(one => one?.isEdit);
  const wrong = [];
  for (const sheet of sheets) {
    openSheet(sheet);
    await drawn();
    for (const [at, { label }] of sheet.tabs.entries()) {
      all('dialog [role=tab]')[at]?.click();
      await drawn();
      const shown = all('dialog :is(.field, .choice)').map(one => one.textContent).join() +
        all('dialog .field :is(input:not([type]), .number)').map(one => one.value).join();
      const unchosen = all('dialog .field:has([type=radio]):not(:has(:checked))');
      const isRaw = /4294967295|undefined|NaN/.test(shown);
      if (isRaw || unchosen.length) wrong.push([sheet.title, label]);
    }
    all('dialog form')[0].requestSubmit();
    await drawn();
    const hasActed = state.busy || state.request !== history;
    if (hasActed || !all('dialog .main:disabled').length) wrong.push([sheet.title, 'acts']);
    closeDialog();
    await drawn();
  }
  return [sheets.length, wrong];
})()"""
SNAPSHOT = "(await it.ask({ do: 'snapshot' })).snapshot"


def every_sheet_opens_on_the_present_and_changes_nothing(suite):
    with start_screen(suite) as page:
        for shelf, lab in [("Tickets", "ticket-3"), ("Tickets", "ticket-8"),
                           ("Labs", "virtual-machines"), ("Labs", "three-node-disk-only"),
                           ("Labs", "four-node-file-share-witness"),
                           ("Labs", "two-node-2003-shared-disk")]:
            open_lab(page, shelf, lab)
            count, wrong = page.call("menu", UNTOUCHED)
            check(count > 8 and not wrong, (lab, count, wrong))
            page.click("#tree button", "Configure quorum")
            kind = page.call("store", "state.run.snapshots[state.frame].cluster.witness?.kind")
            wanted = (kind or "none", lab.endswith(("disk-only", "shared-disk")))
            only = page.count("[name=only]:checked")
            check((page.value("[name=kind]:checked"), only) == wanted, lab)
            close_dialog(page)
            page.home()


def fields_have_units_and_names(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-3]")
        open_menu(page, "roles", "PRINT")
        page.choose("Properties")
        check(page.count("[name='common PreferredOwners n2']:checked") == 1, "n2 is not preferred")
        fill(page, {"common PreferredOwners n1": True, "common Priority": "1000"})
        page.click("[aria-label='Move n1 up']")
        fill(page, {"common Name": " Printers "})
        page.sees("dialog .shell", "Set-ClusterOwnerNode -Group PRINT -Owners n1, n2")
        check(not confirm(page), "the changes are refused")
        page.sees("#list", "PrintersOnlineGeneric Applicationn2Low")
        check(not use(page, "roles", "FS1/server", "Properties", {
            "common RestartPeriod": "1,5", "depends fs-ip": "or data",
            "unset common RetryPeriodOnFailure": True}), "the policy is refused")
        snapshot = page.call("queries", SNAPSHOT)
        role = next(it for it in snapshot["groups"] if it["name"] == "Printers")
        server = next(it for it in snapshot["resources"] if it["name"] == "server")
        found = [role["preferred-owners"], server["properties"]["RestartPeriod"],
                 server["properties"]["RetryPeriodOnFailure"],
                 sorted(map(sorted, server["depends"]))]
        check(found == [["n1", "n2"], 90000, 2**32 - 1, [["data", "fs-ip"], ["fs-name"]]], found)


def one_of_a_unit_is_singular(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-3]")
        page.click("#tree button", "Cluster properties")
        fill(page, {"common SameSubnetDelay": "2"})
        field = ".field:has([name='common SameSubnetDelay'])"
        check(page.text(f"{field} .soft span") == "1 second", page.text(field))
        check(page.text(f"{field} .number + span") == "seconds", page.text(field))
        fill(page, {"common SameSubnetDelay": "1"})
        check(page.text(f"{field} .number + span") == "second", page.text(field))


def witness_disks_have_the_names_of_their_resources(suite):
    with start_screen(suite) as page:
        create_cluster(page)
        use(page, "disks", "san/disk2", "Add to the cluster", {})
        page.click("#tree button", "Configure quorum")
        fill(page, {"kind": "disk", "disk": "san/disk2"})
        page.sees("[name=disk] [value='san/disk1']", "not in the cluster")
        check(page.text("[name=disk] :checked") == "Cluster Disk 2 · 5.00 GB", page.text("dialog"))
        check(not confirm(page), "the witness is refused")
        page.click("#tree button", "Configure quorum")
        fill(page, {"kind": "none"})
        page.sees("dialog footer", "“Cluster Disk 2” returns")


def a_refused_sheet_keeps_its_values_and_changes_nothing(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-3]")
        page.click("#tree button", "Cluster properties")
        fill(page, {"common CrossSubnetThreshold": "40", "common SameSubnetDelay": "soon"})
        page.sees("dialog footer", "enter a number from 0.25")
        fill(page, {"common SameSubnetDelay": "3"})
        page.click("dialog .main")
        page.sees("dialog footer", "ERROR_")
        check(page.value("[name='common CrossSubnetThreshold']") == "40", "the value is gone")
        close_dialog(page)
        now = page.call("queries", SNAPSHOT)["cluster"]["properties"]["CrossSubnetThreshold"]
        check(now == 20 and not page.count("#history li"), "a part of it was done")


def every_witness_can_be_configured(suite):
    cluster = ("cluster", "CLUSTER1")
    with start_screen(suite) as page:
        create_cluster(page)
        use(page, *cluster, "Add node", {})
        for fields, words in [
            ({"kind": "share", "share": r"\\nas\votes"}, "file share witness"),
            ({"kind": "cloud", "cloud": "myaccount"}, "cloud witness"),
            ({"kind": "disk"}, "disk witness"),
        ]:
            page.click("#tree button", "Configure quorum")
            fill(page, fields)
            page.sees(".outcome", "With this choice3 of 3 votes, 2 needed")
            check(not confirm(page), fields)
            page.sees("#lab .witness", words)
            page.sees("#votes", "3 of 3 votes")
            page.click("#tree button", "Configure quorum")
            shown = {name: page.value(f"dialog [name={name}]:is(:checked, :not([type]))")
                     for name in fields}
            check(shown == fields, shown)
            fill(page, {"kind": "none"})
            page.sees(".outcome", "It stops if")
            close_dialog(page)


def wizards_create_roles(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-3]")
        check(not use(page, "disks", "san/spare", "Add to the cluster", {}), "no disk is added")
        page.show("roles")
        for wizard, fields, row in [
            ("Generic service", {"Service": "Spooler"}, "APP1OnlineGeneric Service"),
            ("Virtual machine", {"Name": "web 01"}, "web 01OnlineVirtual Machine"),
            ("File server", {"Name": "fs1"}, "fs1 is in use"),
            ("File server", {"Name": "DC"}, "DC is in use"),
            ("File server", {"Address": "10.0.0.3"}, "3 is in use"),
            ("File server", {"Address": "10.0.0.101"}, "101 is in use"),
            ("File server", {"Address": "10.0.1.5"}, "a host in 10.0.0.0/24"),
            ("File server", {"Address": "10.0.0.255"}, "a host in 10.0.0.0/24"),
            ("File server", {}, "FS2OnlineFile Server"),
        ]:
            page.click("#list button", "Add role")
            page.choose(wizard)
            fill(page, fields)
            is_accessible(page, f"wizard-{wizard}")
            shown = confirm(page)
            check(row in (shown or page.text("#list")), shown)
        check(not use(page, "roles", "web 01", "Live migration > Best"), "it does not migrate")
        check("wait" not in page.text("#list"), page.text("#list"))
        check(not use(page, "roles", "APP1", "Remove", {}), "a running role is not removed")


def validation_names_the_object(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-1]")
        page.click("#tree button", "Validate")
        rows = page.run("[...document.querySelectorAll('.findings tr')].map(it => it.textContent)")
        check(any("data" in it and "possible owner" in it for it in rows), rows)
        check(not page.count(".findings a[href*='github.com']"), "a link leads to no document")
        is_accessible(page, "validation")


CASES = [
    every_sheet_opens_on_the_present_and_changes_nothing, fields_have_units_and_names,
    a_refused_sheet_keeps_its_values_and_changes_nothing, every_witness_can_be_configured,
    wizards_create_roles, validation_names_the_object, one_of_a_unit_is_singular,
    witness_disks_have_the_names_of_their_resources,
]
