//! Labs drawn from a seed, which can be written down in several ways that mean the same.
//!
//! Votes are static and no fault splits the nodes evenly around a witness, because those ties are
//! broken by the numbers of nodes.

use base::Rng;

/// Random stream of the labs.
const STREAM: u64 = 0x40;
const SITES: [&str; 2] = ["east", "west"];

/// What a machine is there for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Member,
    Witness,
    Client,
    Controller,
    /// Nothing uses it.
    Bystander,
}

#[derive(Clone, Debug)]
pub(crate) struct Machine {
    pub(crate) name: String,
    pub(crate) role: Role,
    /// Its site, and with it its network.
    pub(crate) site: usize,
}

#[derive(Clone, Debug)]
pub(crate) struct Generated {
    /// In the order in which they were drawn; faults and expectations go by that.
    pub(crate) machines: Vec<Machine>,
    /// The order in which the file has them.
    pub(crate) order: Vec<usize>,
    /// The witness is given by its address, and its machine is left out.
    pub(crate) is_by_address: bool,
    generation: &'static str,
    pub(crate) rng: Rng,
}

impl Generated {
    /// Two to five members at two routed sites, with a witness, a client and a controller.
    pub(crate) fn new(seed: u64) -> Self {
        let mut rng = Rng::new(seed, STREAM);
        let members = (0..rng.between(2, 5)).map(|it| (format!("n{it}"), Role::Member));
        let others = [
            ("nas", Role::Witness),
            ("cli", Role::Client),
            ("dc", Role::Controller),
        ];
        let all = members.chain(others.map(|(name, role)| (name.to_owned(), role)));
        let machine = |(place, (name, role))| Machine {
            name,
            role,
            site: if place < 2 {
                place
            } else {
                usize::from(rng.chance(500_000))
            },
        };
        let machines: Vec<Machine> = all.enumerate().map(machine).collect();
        Self {
            order: (0..machines.len()).collect(),
            machines,
            is_by_address: false,
            generation: rng.pick(&["2016", "2019", "2022", "2025"]).unwrap(),
            rng,
        }
    }

    /// The places of the machines that fit.
    pub(crate) fn those(&self, fits: impl Fn(&Machine) -> bool) -> Vec<usize> {
        let places = 0..self.machines.len();
        places.filter(|it| fits(&self.machines[*it])).collect()
    }

    /// At least one of the machines that fit.
    pub(crate) fn some(&mut self, fits: impl Fn(&Machine) -> bool) -> Vec<usize> {
        let mut places = self.those(fits);
        let kept = *self.rng.pick(&places).unwrap();
        places.retain(|it| *it == kept || self.rng.chance(400_000));
        places
    }

    /// These machines as a list of names.
    pub(crate) fn list(&self, places: &[usize]) -> String {
        let names = places.iter().map(|it| self.machines[*it].name.as_str());
        format!("[{}]", names.collect::<Vec<_>>().join(", "))
    }

    /// A fault of a whole machine.
    pub(crate) fn machine_fault(&mut self) -> &'static str {
        let all = ["power-off", "pause", "shut-down", "power-off, for: 1m"];
        self.rng.pick(&all).unwrap()
    }

    /// A fault of the network of a site.
    pub(crate) fn network_fault(&mut self) -> String {
        let site = self.rng.pick(&SITES).unwrap();
        let how = self
            .rng
            .pick(&["do: down", "impair: { loss: 100% }"])
            .unwrap();
        format!("fault: {{ network: {site}-lan, {how} }}")
    }

    /// The lab file, with one step between a healthy cluster and what is expected of it.
    pub(crate) fn text(&self, step: &str) -> String {
        let find = |role| &self.machines[self.those(|it| it.role == role)[0]];
        let [witness, client, controller] =
            [Role::Witness, Role::Client, Role::Controller].map(find);
        let endpoint = match self.is_by_address {
            true => format!(
                "network: {}-lan, address: 10.3.{}.250",
                SITES[witness.site], witness.site
            ),
            false => format!("node: {}", witness.name),
        };
        let mut members = self.order.clone();
        members.retain(|it| self.machines[*it].role == Role::Member);
        let is_up = |it: &usize| format!("{{ node: {}, is: up }}", self.machines[*it].name);
        let are_up: Vec<String> = self
            .those(|it| it.role == Role::Member)
            .iter()
            .map(is_up)
            .collect();
        format!(
            "lab: 6
name: generated
sites: {{ east: {{}}, west: {{}} }}
networks:
  east-lan: {{ subnet: 10.3.0.0/24, site: east }}
  west-lan: {{ subnet: 10.3.1.0/24, site: west }}
routers: {{ wan: {{ joins: [east-lan, west-lan] }} }}
nodes: {{ {nodes} }}
directory: {{ ad: {{ domain: lab.test, controllers: [{controller}] }} }}
endpoints: {{ votes: {{ kind: smb-share, {endpoint} }} }}
cluster:
  name: CLU1
  addresses: {{ any-of: [10.3.0.100, 10.3.1.100] }}
  generation: {generation}
  members: {members}
  witness: {{ share: votes }}
  quorum: {{ dynamic: false }}
  groups: {{ app: {{ resources: {{ prog: {{ type: generic-application, command: demo }} }} }} }}
workload: [{{ name: tool, from: {client}, kind: management-calls, every: 10s }}]
scenario:
  - {{ run: 40s, expect: {{ node: kind(member), is: up }} }}
  - {step}
  - run: 4m
  - expect: [{{ cluster: quorate }}, {{ group: app, is: online }}, {are_up}]
",
            nodes = self.nodes(),
            generation = self.generation,
            members = self.list(&members),
            are_up = are_up.join(", "),
            controller = controller.name,
            client = client.name,
        )
    }

    fn nodes(&self) -> String {
        let machines = self.order.iter().map(|it| &self.machines[*it]);
        let machines = machines.filter(|it| !self.is_by_address || it.role != Role::Witness);
        let entry = |Machine { name, role, site }: &Machine| {
            let kind = match role {
                Role::Member | Role::Witness => "member",
                Role::Client | Role::Bystander => "client",
                Role::Controller => "controller",
            };
            let site = SITES[*site];
            format!("{name}: {{ kind: {kind}, site: {site}, networks: [{site}-lan] }}")
        };
        machines.map(entry).collect::<Vec<_>>().join(", ")
    }
}
