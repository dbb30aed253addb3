//! Requests to Active Directory and Hyper-V, which the cluster has no part in.

use admin_api::Response;
use lab_session::Session;

/// Enables or disables a computer's account if `enable` is given, and returns its state.
pub(super) fn account(
    session: &mut Session,
    name: &str,
    enable: Option<bool>,
) -> Result<Response, String> {
    let world = session.world_mut();
    let clocks = world.clocks();
    let names = world.state_mut().outside.names_mut();
    let enabled = names.switch_account(name, enable, clocks);
    let enabled = enabled.ok_or_else(|| format!("the lab has no computer account `{name}`"))?;
    if enable.is_some() {
        let state = if enabled { "enabled" } else { "disabled" };
        world.note_step(&format!("the computer account {name} is {state}"));
    }
    Ok(Response::Account { enabled })
}

/// Turns off the guest of a virtual machine that does not run.
pub(super) fn discard_saved_state(session: &mut Session, path: &str) -> Result<Response, String> {
    let resource = session.resource_at(path).map_err(|why| why.to_string())?;
    let world = session.world_mut();
    let products = world.state_mut().outside.products_mut();
    if !products.discard_saved_state(resource) {
        return Err(format!("{path} has no guest that is saved or off"));
    }
    world.note_step(&format!("the guest of {path} is turned off"));
    Ok(Response::Done)
}
