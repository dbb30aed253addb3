lab: 6
name: ticket-7
about: The file server does not start after maintenance
include: [file-server.yaml]
scenario:
  - { do: offline, role: FS1 }
  - fault: { directory: ad, do: disable, account: FS1 }
  - { do: online, role: FS1, fails: true }
ticket:
  vary: [n1, n2]
  complaint: >-
    We stopped FS1 for a week. Meanwhile the domain was cleaned up. Now it does not start.
  hints:
    - Which resource fails first, and what does its event say?
    - A network name has a computer account in the domain.
    - Use Repair in its menu, or Get-ADComputer and Enable-ADAccount.
  cause: >-
    The clean-up disabled the computer account of FS1. Enable-ADAccount enables it, and so does
    Repair in the menu of the network name.
  repair:
    - { do: repair, resource: FS1/fs-name }
    - { do: online, role: FS1 }
  test:
    - name: FS1 serves its files
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
    - name: FS1 survives the loss of its node
      fault: { node: owner-of(FS1), do: power-off }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
