//! The first start of an update that changes properties of roles or resources. An update applies a
//! changed lab file to a lab that keeps its data.
//!
//! Only a cluster can change its database. It still has the old commands then, so no program is
//! started, and the lab is stopped again afterwards.

use base::code;
use lab_session::Session;
use lab_session::session::PlainReply;
use top::api::AdminCommand;

use super::{Daemon, NotStarted, Startup};
use crate::kept::{self, Setting};

impl Daemon {
    pub(super) fn configure(&mut self, startup: Startup) -> Result<(), NotStarted> {
        let failed = |why: &dyn ToString| NotStarted::NotConfigured(why.to_string());
        let settings = kept::pending_settings(self.session.world().folder());
        let settings = settings.map_err(|why| failed(&why))?;
        let session: &mut Session = &mut self.session;
        // Make Online fail for every program, so that none runs with its old command.
        let programs = session.world().plan.programs_of_resources();
        for resource in Vec::from_iter(programs.map(|(id, _)| id)) {
            let refusing = session.set_refusing(resource, code::RESOURCE_FAILED);
            refusing.map_err(|why| failed(&why))?;
        }
        self.start(Startup {
            roles: None,
            ..startup
        })?;
        let all = settings.into_iter().try_for_each(|it| self.set(it));
        all.map_err(NotStarted::NotConfigured)
    }

    fn set(&mut self, setting: Setting) -> Result<(), String> {
        let session: &mut Session = &mut self.session;
        let (Setting::Common(of, property, _) | Setting::Private(of, property, _)) = &setting;
        let property = property.clone();
        let object = match session.object(of) {
            Ok(object) => object,
            // An administrator has deleted or renamed it.
            Err(why) => {
                (self.warn)(format!("{property} is not set: {why}"));
                return Ok(());
            }
        };
        let command = match setting {
            Setting::Common(_, name, value) => AdminCommand::SetProperty {
                object,
                name,
                value,
            },
            Setting::Private(_, name, value) => AdminCommand::SetPrivate {
                object,
                name,
                value,
                create: false,
            },
        };
        match session.ask(command).map_err(|why| why.to_string())? {
            PlainReply::Done | PlainReply::Value(_) => Ok(()),
            PlainReply::Refused(_, why) => {
                Err(format!("the cluster refuses the new {property}: {why}"))
            }
            PlainReply::Silence => Err(format!("the cluster has not confirmed the new {property}")),
        }
    }
}
