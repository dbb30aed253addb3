//! Groups and resources that are created, deleted and regrouped while the cluster runs.

use std::collections::BTreeMap;

use base::{Generation, GroupId, GroupState, ResourceId, ResourceState};
use middle::database::Value;

use super::world::{Build, World, node, seconds};
use crate::api::{AdminCommand, AdminReply, Object, code};
use crate::rcm::model::{GroupSettings, Model, ResourceSettings};
use crate::rcm::{Dependencies, ResourceParameters};

fn app(name: &str, group: GroupId) -> ResourceSettings {
    let parameters = ResourceParameters::hosted_of(base::restype::ResourceKind::GenericApplication);
    ResourceSettings::new(name, group, parameters, &Generation::V2022.defaults())
}

fn new_group(name: &str, resources: BTreeMap<ResourceId, ResourceSettings>) -> AdminCommand {
    let settings = GroupSettings::new(name, &Generation::V2022.defaults());
    AdminCommand::CreateGroup {
        settings: Box::new(settings),
        resources,
    }
}

fn new_resource(settings: ResourceSettings) -> AdminCommand {
    let settings = Box::new(settings);
    AdminCommand::CreateResource { settings }
}

fn refused(reply: &AdminReply) -> Option<u32> {
    match reply {
        AdminReply::Refused { code, definite, .. } => definite.then_some(*code),
        _ => None,
    }
}

/// Builds nodes with a group of two applications, of which the upper depends on the lower.
pub(super) fn fixture(nodes: u8) -> (World, GroupId, ResourceId, ResourceId) {
    let mut build = Build::new(Generation::V2022);
    let group = build.group();
    let lower = build.app(group, "");
    let upper = build.app(group, &format!("[{lower}]"));
    (World::formed(nodes, build), group, lower, upper)
}

fn group_of(world: &World, name: &str) -> Option<GroupId> {
    let mut groups = world.model.groups.iter();
    groups.find(|(_, it)| it.name == name).map(|(id, _)| *id)
}

fn resource_of(world: &World, name: &str) -> ResourceId {
    let mut all = world.model.resources.iter();
    let found = all.find(|(_, it)| it.name == name);
    *found.expect("it was made").0
}

#[test]
fn a_new_group_is_offline_until_somebody_brings_it_online() {
    let (mut world, ..) = fixture(2);
    let mut upper = app("upper", GroupId(0));
    upper.dependencies = Dependencies(vec![vec![ResourceId(70)]]);
    let resources = [
        (ResourceId(70), app("lower", GroupId(0))),
        (ResourceId(71), upper),
    ];
    let reply = world.admin(2, new_group("web", resources.into()));
    assert_eq!(reply, AdminReply::Done);
    let group = group_of(&world, "web").expect("it was made");
    assert_eq!(world.owner(group), Some(2), "it is where it was made");
    world.run(seconds(10));
    assert_eq!(world.group_state(group), GroupState::Offline);
    world.admin(1, AdminCommand::OnlineGroup { group });
    world.run(seconds(1));
    assert_eq!(world.group_state(group), GroupState::Online);
    let lower = resource_of(&world, "lower");
    let upper = resource_of(&world, "upper");
    let order = world.order(ResourceState::Online);
    assert!(
        order.ends_with(&[lower, upper]),
        "providers first: {order:?}"
    );
}

#[test]
fn a_new_resource_waits_for_its_own_online_in_a_group_that_runs() {
    let (mut world, group, lower, _) = fixture(2);
    let mut settings = app("more", group);
    settings.dependencies = Dependencies(vec![vec![lower]]);
    assert_eq!(world.admin(2, new_resource(settings)), AdminReply::Done);
    let more = resource_of(&world, "more");
    world.run(seconds(10));
    assert_eq!(world.state(more), ResourceState::Offline);
    assert_eq!(world.state(lower), ResourceState::Online);
    world.admin(1, AdminCommand::OnlineResource { resource: more });
    assert_eq!(world.state(more), ResourceState::Online);
    let to = Some(node(2));
    world.admin(1, AdminCommand::MoveGroup { group, to });
    world.run(seconds(5));
    assert_eq!(world.state(more), ResourceState::Online, "it moves along");
}

#[test]
fn what_is_deleted_is_gone_from_database_tables_and_hosts() {
    let (mut world, group, lower, upper) = fixture(2);
    world.admin(1, AdminCommand::OfflineGroup { group });
    for resource in [upper, lower] {
        let checkpoints = format!("Checkpoints\\{resource}\\registry");
        world.hive_mut().create(&checkpoints);
        let reply = world.admin(2, AdminCommand::DeleteResource { resource });
        assert_eq!(reply, AdminReply::Done);
        assert!(!world.hive().keys().contains_key(checkpoints.as_str()));
        assert!(!world.calls_of(resource, "Close").is_empty());
        let key = ResourceSettings::key(resource);
        assert_eq!(world.hive().text(&key, "Type"), None);
        assert!(!world.objects.resources.contains_key(&resource));
    }
    let with_resources = false;
    let delete = AdminCommand::DeleteGroup {
        group,
        with_resources,
    };
    assert_eq!(world.admin(2, delete.clone()), AdminReply::Done);
    assert_eq!(world.hive().text(&GroupSettings::key(group), "Name"), None);
    assert!(!world.objects.groups.contains_key(&group));
    let again = world.admin(1, delete);
    assert_eq!(refused(&again), Some(code::GROUP_NOT_FOUND));
    world.lose(1);
    world.run(seconds(30));
    assert_eq!(world.owner(group), None, "nobody places it again");
}

#[test]
fn a_number_is_never_given_twice() {
    let (mut world, ..) = fixture(2);
    world.admin(1, new_group("web", BTreeMap::new()));
    let first = group_of(&world, "web").expect("it was made");
    let delete = AdminCommand::DeleteGroup {
        group: first,
        with_resources: false,
    };
    world.admin(1, delete);
    world.admin(1, new_group("web", BTreeMap::new()));
    let second = group_of(&world, "web").expect("it was made again");
    assert!(second > first, "{second} after {first}");
}

#[test]
fn refusals_have_the_products_numbers_and_no_effect() {
    let (mut world, group, lower, upper) = fixture(2);
    let delete = |resource| AdminCommand::DeleteResource { resource };
    let delete_group = |group, with_resources| AdminCommand::DeleteGroup {
        group,
        with_resources,
    };
    let printer = |name: &str| {
        let parameters = ResourceParameters::hosted_of(base::restype::ResourceKind::PrintSpooler);
        ResourceSettings::new(name, group, parameters, &Generation::V2022.defaults())
    };
    let stray = {
        let mut settings = app("stray", group);
        settings.dependencies = Dependencies(vec![vec![ResourceId(99)]]);
        settings
    };
    let shown = |world: &World| Model::read(world.hive()).expect("it makes sense");
    let before = shown(&world);
    let cases = [
        (
            new_group("G1", BTreeMap::new()),
            code::OBJECT_ALREADY_EXISTS,
        ),
        (new_group(" ", BTreeMap::new()), code::INVALID_PARAMETER),
        (new_resource(app("R1", group)), code::OBJECT_ALREADY_EXISTS),
        (new_resource(app("x", GroupId(9))), code::GROUP_NOT_FOUND),
        (new_resource(stray), code::DEPENDENCY_NOT_FOUND),
        (new_resource(printer("p")), code::DEPENDENCY_NOT_FOUND),
        (delete(upper), code::RESOURCE_ONLINE),
        (delete(ResourceId(99)), code::RESOURCE_NOT_FOUND),
        (delete_group(group, false), code::DIR_NOT_EMPTY),
        (delete_group(group, true), code::RESOURCE_ONLINE),
        (delete_group(GroupId(0), true), code::CORE_RESOURCE),
    ];
    for (command, expected) in cases {
        let reply = world.admin(2, command.clone());
        assert_eq!(refused(&reply), Some(expected), "{command:?}");
    }
    assert_eq!(shown(&world), before);
    world.admin(1, AdminCommand::OfflineGroup { group });
    let before = shown(&world);
    let reply = world.admin(1, delete(lower));
    assert_eq!(refused(&reply), Some(code::DEPENDENT_RESOURCE_EXISTS));
    assert_eq!(shown(&world), before);
}

#[test]
fn a_request_that_is_sent_again_is_done_and_a_new_one_is_refused() {
    let (mut world, ..) = fixture(2);
    let create = new_group("web", BTreeMap::new());
    assert_eq!(world.admin(1, create.clone()), AdminReply::Done);
    let (_, request, _) = world.replies[0];
    let command = create.clone();
    world.tell(node(2), crate::rcm::Input::Command { request, command });
    world.run(seconds(1));
    assert_eq!(world.replies[1], (node(2), request, AdminReply::Done));
    let again = world.admin(2, create);
    assert_eq!(refused(&again), Some(code::OBJECT_ALREADY_EXISTS));
}

#[test]
fn a_name_that_is_deleted_cleans_up_in_the_directory_before_it_closes() {
    let mut build = Build::new(Generation::V2022);
    let group = build.group();
    let parameters = ResourceParameters::NetworkName {
        name: "FS1".into(),
        addresses: vec![],
        settings: Box::default(),
    };
    let address = build.ip(group);
    let name = build.add(group, parameters, &format!("[{address}]"));
    let mut world = World::formed(2, build);
    let to = Some(node(2));
    world.admin(1, AdminCommand::OfflineGroup { group });
    world.admin(1, AdminCommand::MoveGroup { group, to });
    assert!(world.calls_of(name, "ResourceControl").is_empty());
    let delete = AdminCommand::DeleteResource { resource: name };
    assert_eq!(world.admin(1, delete), AdminReply::Done);
    world.run(seconds(1));
    let calls = |entry| world.calls_of(name, entry).len();
    assert_eq!(calls("Open"), 2, "it was never online on node 2");
    assert_eq!((calls("ResourceControl"), calls("Close")), (1, 1));
    assert!(world.calls_of(address, "ResourceControl").is_empty());
}

#[test]
fn a_group_that_is_offline_can_go_with_its_resources() {
    let (mut world, group, lower, _) = fixture(2);
    world.admin(1, AdminCommand::OfflineGroup { group });
    let delete = AdminCommand::DeleteGroup {
        group,
        with_resources: true,
    };
    assert_eq!(world.admin(1, delete), AdminReply::Done);
    assert_eq!(world.model.groups.get(&group), None);
    assert_eq!(
        world.hive().text(&ResourceSettings::key(lower), "Type"),
        None
    );
}

#[test]
fn a_resource_changes_its_group_with_all_that_it_is_tied_to() {
    let (mut world, group, lower, upper) = fixture(2);
    world.admin(1, new_group("other", BTreeMap::new()));
    let other = group_of(&world, "other").expect("it was made");
    let change = |to| AdminCommand::ChangeResourceGroup {
        resource: lower,
        group: to,
    };
    world.admin(1, AdminCommand::OfflineGroup { group });
    let same = world.admin(1, change(group));
    assert_eq!(refused(&same), Some(code::ALREADY_EXISTS));
    let to = Some(node(2));
    world.admin(1, AdminCommand::MoveGroup { group: other, to });
    let elsewhere = world.admin(1, change(other));
    assert_eq!(refused(&elsewhere), Some(code::NOT_RESOURCE_OWNER));
    let to = Some(node(1));
    world.admin(1, AdminCommand::MoveGroup { group: other, to });
    assert_eq!(world.admin(2, change(other)), AdminReply::Done);
    let model = Model::read(world.hive()).expect("it makes sense");
    assert_eq!(model.groups[&other].resources, [lower, upper]);
    assert_eq!(model.groups[&group].resources, []);
    let online = AdminCommand::OnlineGroup { group: other };
    assert_eq!(world.admin(1, online), AdminReply::Done);
    world.run(seconds(1));
    assert_eq!(world.group_state(other), GroupState::Online);
}

#[test]
fn a_new_name_is_refused_where_another_has_it() {
    let (mut world, group, lower, _) = fixture(2);
    world.admin(1, new_group("other", BTreeMap::new()));
    let rename = |object, name: &str| AdminCommand::SetProperty {
        object,
        name: "Name".into(),
        value: Value::Text(name.into()),
    };
    let of_group = Object::Group { group };
    let of_resource = Object::Resource { resource: lower };
    let cases = [
        (rename(of_group.clone(), "OTHER"), code::ALREADY_EXISTS),
        (rename(of_resource.clone(), "R2"), code::ALREADY_EXISTS),
        (rename(of_resource.clone(), ""), code::INVALID_NAME),
    ];
    for (command, expected) in cases {
        let reply = world.admin(2, command.clone());
        assert_eq!(refused(&reply), Some(expected), "{command:?}");
    }
    for (object, name) in [(of_group, "web"), (of_resource, "data")] {
        assert_eq!(world.admin(2, rename(object, name)), AdminReply::Done);
    }
    let known = world.hive().text(&GroupSettings::key(group), "Name");
    assert_eq!(known, Some("web"));
    let known = world.hive().text(&ResourceSettings::key(lower), "Name");
    assert_eq!(known, Some("data"));
    assert_eq!(world.state(lower), ResourceState::Online);
}

#[test]
fn possible_owners_come_and_go_and_decide_where_a_group_goes() {
    let mut build = Build::new(Generation::V2022);
    let group = build.group();
    let resource = build.app(group, "");
    let mut world = World::formed(3, build);
    let add = |number| AdminCommand::AddPossibleOwner {
        resource,
        node: node(number),
    };
    let remove = |number| AdminCommand::RemovePossibleOwner {
        resource,
        node: node(number),
    };
    let owner = world.owner(group).expect("somebody owns it");
    let (next, last) = match owner {
        1 => (2, 3),
        2 => (1, 3),
        _ => (1, 2),
    };
    let reply = world.admin(next, add(next));
    assert_eq!(refused(&reply), Some(code::OBJECT_ALREADY_EXISTS));
    let reply = world.admin(next, remove(owner));
    assert_eq!(refused(&reply), Some(code::INVALID_STATE));
    assert_eq!(world.admin(next, remove(next)), AdminReply::Done);
    let reply = world.admin(next, remove(next));
    assert_eq!(refused(&reply), Some(code::NODE_NOT_FOUND));
    world.lose(owner);
    world.run(seconds(30));
    assert_eq!(world.owner(group), Some(last));
    assert_eq!(world.admin(next, add(next)), AdminReply::Done);
    let to = Some(node(next));
    world.admin(last, AdminCommand::MoveGroup { group, to });
    world.run(seconds(5));
    assert_eq!(world.owner(group), Some(next));
}

#[test]
fn dependencies_come_and_go_one_at_a_time() {
    let (mut world, group, lower, upper) = fixture(2);
    world.admin(1, new_resource(app("third", group)));
    let third = resource_of(&world, "third");
    let add = |resource, provider| AdminCommand::AddDependency { resource, provider };
    let remove = |resource, provider| AdminCommand::RemoveDependency { resource, provider };
    let cases = [
        (add(upper, lower), code::DEPENDENCY_ALREADY_EXISTS),
        (add(upper, third), code::RESOURCE_ONLINE),
        (add(lower, upper), code::CIRCULAR_DEPENDENCY),
        (remove(lower, third), code::DEPENDENCY_NOT_FOUND),
    ];
    for (command, expected) in cases {
        let reply = world.admin(1, command.clone());
        assert_eq!(refused(&reply), Some(expected), "{command:?}");
    }
    assert_eq!(world.admin(1, add(third, upper)), AdminReply::Done);
    let key = ResourceSettings::key(third);
    let expression = format!("[{upper}]");
    let kept = world.hive().text(&key, "DependencyExpression");
    assert_eq!(kept, Some(expression.as_str()));
    assert_eq!(world.admin(1, remove(third, upper)), AdminReply::Done);
    let kept = world.hive().text(&key, "DependencyExpression");
    assert_eq!(kept, Some(""));
}
