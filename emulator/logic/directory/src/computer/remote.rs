//! Sends a computer's requests to a domain controller over Kerberos and LDAP: those about a
//! cluster's computer objects, and the NTLM logons of its clients.

use base::WallTime;
use rasn::types::{OctetString, SetOf};
use rasn_ldap::{
    AddRequest, Attribute, AttributeValueAssertion, ChangeOperation, DelRequest, Filter,
    LdapResult, ModifyDnRequest, ModifyRequest, ModifyRequestChanges, PartialAttribute, ProtocolOp,
    ResultCode, SearchRequest, SearchRequestDerefAliases, SearchRequestScope, SearchResultEntry,
};

use super::ask::{Operations, perform};
use super::{Answer, Ask, Found, status};
use crate::Entropy;
use crate::kerberos::Code;
use crate::kerberos::client::{Account, Host, NoTicket};
use crate::ldap::client::Session;
use crate::ldap::pass_through;
use crate::ntlm::{Response, Validated, decode_reply};
use crate::store::{Change, Guid, LogonFailure, Name, NewObject, Operation, Refusal};

/// The transport to a domain controller. Each method returns `None` if no answer comes.
pub trait Wire {
    /// Sends a message to the KDC and returns its answer.
    fn kerberos(&mut self, request: &[u8]) -> Option<Vec<u8>>;
    /// Opens a new LDAP connection, replacing the previous one.
    fn connect(&mut self) -> Option<()>;
    /// Sends bytes, if any, on the LDAP connection, and returns the next bytes received.
    fn ldap(&mut self, bytes: &[u8]) -> Option<Vec<u8>>;
}

/// A client of a domain controller, which keeps its LDAP session between requests.
#[derive(Debug)]
pub struct Remote {
    domain: String,
    controller: String,
    /// The open session, with the logon name that it is bound as.
    session: Option<(String, Session)>,
}

impl Remote {
    /// Creates a client for the controller with this fully qualified name in this domain.
    #[must_use]
    pub fn new(domain: &str, controller: &str) -> Self {
        Self {
            domain: domain.to_owned(),
            controller: controller.to_owned(),
            session: None,
        }
    }

    /// Sends a request with the rights of `caller`, and responds as [`super::execute`] does. A
    /// logon is stamped with `asked_at`, everything else with `now`, the controller's time.
    pub fn execute(
        &mut self,
        wire: &mut dyn Wire,
        (caller, ask): (&Account, &Ask),
        (asked_at, now): (WallTime, WallTime),
        entropy: &mut dyn Entropy,
    ) -> Answer {
        let remote = self;
        perform(
            &mut Request {
                remote,
                wire,
                caller,
                asked_at,
                now,
                entropy,
            },
            ask,
        )
    }

    /// Has the controller validate a client's response to a challenge of `server`. Returns `None`
    /// if the controller does not answer that server.
    pub fn validate(
        &mut self,
        wire: &mut dyn Wire,
        server: &Account,
        response: &Response,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Option<Result<Validated, LogonFailure>> {
        let mut request = Request {
            remote: self,
            wire,
            caller: server,
            asked_at: now,
            now,
            entropy,
        };
        match request.exchange(pass_through::request(response))?.pop()? {
            ProtocolOp::ExtendedResp(answer) => decode_reply(&answer.response_value?),
            _ => None,
        }
    }
}

/// One request in progress.
struct Request<'a> {
    remote: &'a mut Remote,
    wire: &'a mut dyn Wire,
    caller: &'a Account,
    asked_at: WallTime,
    now: WallTime,
    entropy: &'a mut dyn Entropy,
}

impl Request<'_> {
    fn bind(&mut self) -> Option<Session> {
        let service = ["ldap", &self.remote.controller];
        let mut kdc = |request: &[u8], _: &mut dyn Entropy| self.wire.kerberos(request);
        let ticket = self
            .caller
            .ticket(service, &mut kdc, self.now, self.entropy)
            .ok()?;
        self.wire.connect()?;
        Session::bind(
            &ticket,
            &mut |it| self.wire.ldap(it),
            self.now,
            self.entropy,
        )
    }

    fn exchange(&mut self, operation: ProtocolOp) -> Option<Vec<ProtocolOp>> {
        let kept = self.remote.session.take();
        let kept = kept.filter(|(name, _)| name == self.caller.name());
        let mut session = kept.map(|(_, session)| session).or_else(|| self.bind())?;
        let answers = session.request(operation, &mut |it| self.wire.ldap(it), self.entropy)?;
        self.remote.session = Some((self.caller.name().to_owned(), session));
        Some(answers)
    }

    /// Sends an operation and returns the entries that it found.
    fn send(&mut self, operation: ProtocolOp) -> Result<Vec<SearchResultEntry>, Refusal> {
        let mut entries = Vec::new();
        for answer in self.exchange(operation).unwrap_or_default() {
            let result = match answer {
                ProtocolOp::SearchResEntry(entry) => {
                    entries.push(entry);
                    continue;
                }
                ProtocolOp::SearchResDone(it) => it.0,
                ProtocolOp::AddResponse(it) => it.0,
                ProtocolOp::ModifyResponse(it) => it.0,
                ProtocolOp::ModDnResponse(it) => it.0,
                ProtocolOp::DelResponse(it) => it.0,
                _ => break,
            };
            return refusal(&result).map_or(Ok(entries), Err);
        }
        let text = "the domain controller does not answer";
        Err(Refusal::new(
            ResultCode::Unavailable,
            status::NO_SUCH_DOMAIN,
            text,
        ))
    }

    /// Finds the object at `base`, or with a filter the first match below it.
    fn search(&mut self, base: String, filter: Option<Filter>) -> Result<Option<Found>, Refusal> {
        let (scope, filter) = match filter {
            Some(filter) => (SearchRequestScope::WholeSubtree, filter),
            None => (
                SearchRequestScope::BaseObject,
                Filter::Present("objectClass".into()),
            ),
        };
        let wanted = ["objectGUID", "userAccountControl", "sAMAccountName"];
        let aliases = SearchRequestDerefAliases::NeverDerefAliases;
        let wanted = wanted.map(Into::into);
        let search = SearchRequest::new(
            base.into(),
            scope,
            aliases,
            0,
            0,
            false,
            filter,
            wanted.into(),
        );
        match self.send(ProtocolOp::SearchRequest(search)) {
            Err(refusal) if refusal.result == ResultCode::NoSuchObject => Ok(None),
            entries => Ok(entries?.first().and_then(found)),
        }
    }
}

impl Operations for Request<'_> {
    fn find(&mut self, guid: Guid) -> Result<Option<Found>, Refusal> {
        self.search(name_of(guid), None)
    }

    fn find_account(&mut self, account: &str) -> Result<Option<Found>, Refusal> {
        let value = account.as_bytes().to_vec().into();
        let filter =
            Filter::EqualityMatch(AttributeValueAssertion::new("sAMAccountName".into(), value));
        self.search(
            Name::of_domain(&self.remote.domain).to_string(),
            Some(filter),
        )
    }

    fn create(&mut self, new: NewObject) -> Result<Guid, Refusal> {
        let attribute =
            |(name, all): &(String, Vec<_>)| Attribute::new(name.as_str().into(), values(all));
        let name = new.name.to_string();
        self.send(ProtocolOp::AddRequest(AddRequest {
            entry: name.as_str().into(),
            attributes: new.attributes.iter().map(attribute).collect(),
        }))?;
        let created = self.search(name, None)?.map(|it| it.guid);
        created.ok_or_else(|| Refusal::no_object("the new object is gone"))
    }

    fn modify(&mut self, guid: Guid, changes: &[Change]) -> Result<(), Refusal> {
        let change = |change: &Change| ModifyRequestChanges {
            operation: match change.operation {
                Operation::Add => ChangeOperation::Add,
                Operation::Delete => ChangeOperation::Delete,
                Operation::Replace => ChangeOperation::Replace,
            },
            modification: PartialAttribute::new(
                change.attribute.as_str().into(),
                values(&change.values),
            ),
        };
        let object = name_of(guid).into();
        let changes = changes.iter().map(change).collect();
        self.send(ProtocolOp::ModifyRequest(ModifyRequest { object, changes }))
            .map(drop)
    }

    /// Sets a password by writing `unicodePwd` (MS-ADTS 3.1.1.3.1.5.1).
    fn set_password(&mut self, guid: Guid, old: Option<&str>, new: &str) -> Result<(), Refusal> {
        let change = |operation, password: &str| Change {
            operation,
            attribute: "unicodePwd".to_owned(),
            values: vec![
                format!("\"{password}\"")
                    .encode_utf16()
                    .flat_map(u16::to_le_bytes)
                    .collect(),
            ],
        };
        match old {
            None => self.modify(guid, &[change(Operation::Replace, new)]),
            Some(old) => self.modify(
                guid,
                &[change(Operation::Delete, old), change(Operation::Add, new)],
            ),
        }
    }

    fn rename(&mut self, guid: Guid, label: &str) -> Result<(), Refusal> {
        let request = ModifyDnRequest {
            entry: name_of(guid).into(),
            new_rdn: format!("CN={label}").into(),
            delete_old_rdn: true,
            new_superior: None,
        };
        self.send(ProtocolOp::ModDnRequest(request)).map(drop)
    }

    fn delete(&mut self, guid: Guid) -> Result<(), Refusal> {
        self.send(ProtocolOp::DelRequest(DelRequest(name_of(guid).into())))
            .map(drop)
    }

    fn log_on(&mut self, account: &str, password: &str) -> Answer {
        let host = Host {
            name: account.trim_end_matches('$'),
            domain: &self.remote.domain,
            password,
        };
        let mut kdc = |request: &[u8], _: &mut dyn Entropy| self.wire.kerberos(request);
        Answer::Refused(
            match host.account().log_on(&mut kdc, self.asked_at, self.entropy) {
                Ok(_) => return Answer::Done,
                Err(NoTicket::NoAnswer) => status::NO_SUCH_DOMAIN,
                Err(NoTicket::Refused(code)) if code == Code::Skew as i32 => status::TIME_SKEW,
                Err(NoTicket::Refused(code)) if code == Code::Revoked as i32 => {
                    status::ACCOUNT_DISABLED
                }
                Err(NoTicket::Refused(_)) => status::LOGON_FAILURE,
            },
        )
    }
}

/// Returns the `<GUID=…>` form that addresses an object wherever it is (MS-ADTS 3.1.1.3.1.2.4).
fn name_of(guid: Guid) -> String {
    format!("<GUID={guid}>")
}

fn values(values: &[Vec<u8>]) -> SetOf<OctetString> {
    SetOf::from_vec(values.iter().cloned().map(Into::into).collect())
}

/// Converts a failed LDAP result to a refusal. Its diagnostic message begins with the Win32 status.
fn refusal(result: &LdapResult) -> Option<Refusal> {
    let text = result.diagnostic_message.as_str();
    let status = text
        .get(..8)
        .and_then(|it| u32::from_str_radix(it, 16).ok());
    let refusal = || {
        Refusal::new(
            result.result_code,
            status.unwrap_or(status::ACCESS_DENIED),
            text,
        )
    };
    (result.result_code != ResultCode::Success).then(refusal)
}

fn found(entry: &SearchResultEntry) -> Option<Found> {
    let value = |name: &str| {
        let attribute = entry
            .attributes
            .iter()
            .find(|it| it.r#type.eq_ignore_ascii_case(name))?;
        Some(attribute.vals.to_vec().first()?.to_vec())
    };
    let text = |name| String::from_utf8(value(name)?).ok();
    Some(Found {
        guid: Guid(value("objectGUID")?.try_into().ok()?),
        control: text("userAccountControl")
            .and_then(|it| it.parse().ok())
            .unwrap_or(0),
        account: text("sAMAccountName").unwrap_or_default(),
    })
}
