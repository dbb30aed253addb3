//! Tests plug-ins on the nodes that do not own them, and the writes of resource DLLs.

use base::{Generation, HostId, ResourceId, ResourceState};
use middle::database::Value;
use middle::gum::Failure;

use super::world::{Answer, Build, World, node, nodes, seconds};
use crate::api::{AdminCommand, AdminReply, Object, code};
use crate::dll::Request;
use crate::rcm::{EntryResult, HostReport, Input, ResourceParameters};
use crate::restype::Hosted;

/// A DLL that nodes 1 and 2 of three may own.
fn formed() -> (World, ResourceId) {
    let mut build = Build::new(Generation::V2022);
    let group = build.group();
    let dll = Hosted::new("Plug-in").with(Hosted::PROGRAM, "dll|./a.dll|");
    let id = build.add(group, ResourceParameters::Hosted(dll), "");
    build.resource(id).possible_owners = Some(nodes(&[1, 2]));
    (World::formed(3, build), id)
}

fn called_on(world: &World, entry: &str) -> Vec<base::NodeId> {
    let calls = world.calls.iter().filter(|it| it.4 == entry);
    let mut nodes: Vec<_> = calls.map(|it| it.1).collect();
    nodes.sort();
    nodes
}

#[test]
fn it_is_opened_and_closed_once_on_every_possible_owner_and_nowhere_else() {
    let (mut world, resource) = formed();
    assert_eq!(world.state(resource), ResourceState::Online);
    assert_eq!(called_on(&world, "Online").len(), 1);
    world.admin(1, AdminCommand::OfflineResource { resource });
    world.run(seconds(1));
    world.admin(1, AdminCommand::DeleteResource { resource });
    for entry in ["Open", "Close"] {
        assert_eq!(called_on(&world, entry), [node(1), node(2)], "{entry}");
    }
}

#[test]
fn a_write_succeeds_only_when_the_cluster_has_committed_it() {
    for (failure, error) in [(None, 0), (Some(Failure::NotReady), code::NO_QUORUM)] {
        let (mut world, resource) = formed();
        world.gum_fails = failure;
        let request = Box::new(Request::CreateKey { key: "A".into() });
        let report = HostReport::DllRequest {
            resource,
            ticket: 7,
            request,
        };
        world.tell(
            node(1),
            Input::Host {
                host: HostId(2),
                report,
            },
        );
        assert!(!world.dll_errors.contains(&0));
        world.run(seconds(1));
        assert_eq!(world.dll_errors, [error]);
    }
}

#[test]
fn the_cluster_stores_a_private_property_only_if_the_dll_leaves_that_to_it() {
    for (code, is_refused, stored) in [(1, false, Some(5)), (87, true, None), (5024, false, None)] {
        let (mut world, resource) = formed();
        let answer = Answer::Returned(EntryResult::Failure { code });
        world.script(resource, |it| it.control = Some(answer));
        let set = AdminCommand::SetPrivate {
            object: Object::Resource { resource },
            name: "Limit".into(),
            value: Some(Value::Dword(5)),
            create: true,
        };
        assert_eq!(
            matches!(world.admin(3, set), AdminReply::Refused { .. }),
            is_refused
        );
        assert_eq!(
            world
                .hive()
                .dword("Resources\\1\\Parameters\\Properties", "Limit"),
            stored
        );
    }
}
