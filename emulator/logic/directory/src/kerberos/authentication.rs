//! The AS exchange, which issues an initial ticket for a password or key (RFC 4120 section 3.1).

use super::error::{Code, Failure};
use super::messages::{
    ReplyPart, Request, components, encode, encryption_key, flags, moment_of, principal, text,
    time, unseal,
};
use super::ticket::{
    ENTERPRISE, Grant, MAX_RENEW_MILLIS, Validity, bits, find_client, find_service,
    granting_service, is_our_realm, is_skewed, issue, longest_validity, supported, wanted_end,
};
use crate::Entropy;
use crate::crypto::{EncryptionType, Key, Usage};
use crate::der;
use crate::store::object::control;
use crate::store::{Guid, Object, Store};
use base::WallTime;
use rasn::types::Integer;
use rasn_kerberos::{
    AsRep, EncryptedData, EtypeInfo2, EtypeInfo2Entry, EtypeInfoEntry, KdcRep, LastReqValue,
    PaData, PaEncTsEnc, PrincipalName, TicketFlags,
};

const PA_ENC_TIMESTAMP: i32 = 2;
const PA_ETYPE_INFO: i32 = 11;
const PA_ETYPE_INFO2: i32 = 19;

/// The client's account data, before pre-authentication.
struct Client {
    account: Guid,
    version: u32,
    salt: String,
    /// The encryption types that both sides support, in the client's order.
    types: Vec<EncryptionType>,
}

/// Answers an AS-REQ.
pub(super) fn answer(
    store: &mut Store,
    request: &Request<'_>,
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Result<Vec<u8>, Failure> {
    let name = request.body.cname.clone().ok_or(Code::ClientUnknown)?;
    let realm = String::from_utf8_lossy(request.body.realm.as_bytes()).into_owned();
    if !is_our_realm(store, &realm) {
        return Err(Code::WrongRealm.into());
    }
    let client = client(store, request, &name, now)?;
    let service_name = request
        .body
        .sname
        .clone()
        .unwrap_or_else(|| granting_service(store));
    let service = find_service(store, &service_name)
        .ok_or(Code::ServerUnknown)?
        .guid;
    let key = prove(store, request, &client, now)?;
    check_password_age(store, client.account, service, &service_name, now)?;
    let session = session_key(store, request, service, entropy)?;
    let validity = validity(request, &service_name, now)?;
    let flags = ticket_flags(request, &validity, key.1);
    let shown = shown_client(store, request, &name, client.account);
    let grant = Grant {
        service,
        service_name: &service_name,
        client: &shown,
        session: &session,
        flags,
        validity: &validity,
    };
    let ticket = issue(store, &grant, entropy)?;
    let part = reply_part(store, request, &grant);
    let sealed = seal_reply(
        &part,
        25,
        &key.0,
        Usage::AS_REPLY,
        Some(client.version),
        entropy,
    );
    let hint = PaData {
        r#type: PA_ETYPE_INFO2,
        value: encode(&info(&client.salt, &[key.0.kind()])).into(),
    };
    Ok(encode(&AsRep(KdcRep {
        pvno: Integer::from(5),
        msg_type: Integer::from(11),
        padata: Some(vec![hint]),
        crealm: text(&store.domain().realm()),
        cname: shown,
        ticket,
        enc_part: sealed,
    })))
}

fn client(
    store: &Store,
    request: &Request<'_>,
    name: &PrincipalName,
    now: WallTime,
) -> Result<Client, Failure> {
    let object = find_client(store, name).ok_or(Code::ClientUnknown)?;
    store.usable(object, now)?;
    let secrets = object.secrets().ok_or(Code::ClientUnknown)?;
    let ours = supported(store, object);
    let types: Vec<_> = request
        .encryption_types()
        .into_iter()
        .filter(|kind| ours.contains(kind))
        .collect();
    if types.is_empty() {
        return Err(Code::NoEncryptionType.into());
    }
    Ok(Client {
        account: object.guid,
        version: secrets.version,
        salt: secrets.salt.clone(),
        types,
    })
}

/// Checks pre-authentication. Returns the reply key, and whether the client has pre-authenticated.
fn prove(
    store: &mut Store,
    request: &Request<'_>,
    client: &Client,
    now: WallTime,
) -> Result<(Key, bool), Failure> {
    let Some(proof) = request.padata(PA_ENC_TIMESTAMP) else {
        let free = store.object(client.account).map_or(0, Object::control);
        if free & control::NO_PREAUTHENTICATION == 0 {
            return Err(hints(client, Code::PreauthenticationRequired));
        }
        let first = client
            .types
            .first()
            .copied()
            .ok_or(Code::NoEncryptionType)?;
        let key = store
            .key(client.account, first)
            .ok_or(Code::NoEncryptionType)?;
        return Ok((key, false));
    };
    let failed = || hints(client, Code::PreauthenticationFailed);
    let proof: EncryptedData = rasn::der::decode(proof).map_err(|_| failed())?;
    let kind = EncryptionType::from_number(proof.etype).filter(|kind| client.types.contains(kind));
    let kind = kind.ok_or_else(|| hints(client, Code::NoEncryptionType))?;
    let key = store
        .key(client.account, kind)
        .ok_or(Code::NoEncryptionType)?;
    let stamp: PaEncTsEnc = unseal(&proof, &key, Usage::PREAUTH_TIMESTAMP).ok_or_else(failed)?;
    let skew = store.policy.clock_skew_millis;
    if is_skewed(moment_of(&stamp.patimestamp), now, skew) {
        return Err(Code::Skew.into());
    }
    Ok((key, true))
}

/// Builds a failure whose e-data tells the client how to pre-authenticate.
fn hints(client: &Client, code: Code) -> Failure {
    let mut offers = vec![
        PaData {
            r#type: PA_ETYPE_INFO2,
            value: encode(&info(&client.salt, &client.types)).into(),
        },
        PaData {
            r#type: PA_ENC_TIMESTAMP,
            value: Vec::new().into(),
        },
    ];
    if client.types.iter().all(|kind| *kind == EncryptionType::Rc4) {
        // RC4-only clients may not understand ETYPE-INFO2, so add ETYPE-INFO (RFC 4120, 5.2.7.4).
        let entry = EtypeInfoEntry {
            etype: EncryptionType::Rc4.number(),
            salt: None,
        };
        let value = encode(&vec![entry]).into();
        offers.insert(
            0,
            PaData {
                r#type: PA_ETYPE_INFO,
                value,
            },
        );
    }
    Failure {
        code,
        data: Some(encode(&offers)),
    }
}

fn info(salt: &str, types: &[EncryptionType]) -> EtypeInfo2 {
    let entry = |kind: &EncryptionType| EtypeInfo2Entry {
        etype: kind.number(),
        salt: (*kind != EncryptionType::Rc4).then(|| text(salt)),
        s2kparams: None,
    };
    types.iter().map(entry).collect()
}

/// Checks that the password has not expired, unless the ticket is for the password service.
fn check_password_age(
    store: &Store,
    client: Guid,
    service: Guid,
    name: &PrincipalName,
    now: WallTime,
) -> Result<(), Failure> {
    let changes = components(name)
        .join("/")
        .eq_ignore_ascii_case("kadmin/changepw");
    if changes && Some(service) == store.krbtgt() {
        return Ok(());
    }
    let object = store.object(client).ok_or(Code::ClientUnknown)?;
    Ok(store.password_fresh(object, now)?)
}

/// Generates a session key of the strongest type that both the service and the client support.
/// Windows Server ignores the order of the client's list.
pub(super) fn session_key(
    store: &Store,
    request: &Request<'_>,
    service: Guid,
    entropy: &mut dyn Entropy,
) -> Result<Key, Failure> {
    let object = store.object(service).ok_or(Code::ServerUnknown)?;
    let listed = request.encryption_types();
    let mut theirs = supported(store, object).into_iter();
    let kind = theirs
        .find(|kind| listed.contains(kind))
        .ok_or(Code::NoEncryptionType)?;
    Ok(Key::random(kind, entropy))
}

fn validity(
    request: &Request<'_>,
    service: &PrincipalName,
    now: WallTime,
) -> Result<Validity, Failure> {
    let options = request.options();
    if options & bits::POSTDATED != 0 {
        return Err(Code::BadOption.into());
    }
    let body = &request.body;
    let end = wanted_end(&body.till, now.0 + longest_validity(service));
    if end <= now {
        return Err(Code::NeverValid.into());
    }
    let latest = now.0 + MAX_RENEW_MILLIS;
    let longer = moment_of(&body.till) > end && options & bits::RENEWABLE_OK != 0;
    let renew_till = match &body.rtime {
        Some(rtime) if options & bits::RENEWABLE != 0 => Some(wanted_end(rtime, latest)),
        None if options & bits::RENEWABLE != 0 => Some(WallTime(latest)),
        _ if longer => Some(wanted_end(&body.till, latest)),
        _ => None,
    };
    Ok(Validity {
        authenticated: now,
        start: now,
        end,
        renew_till,
    })
}

fn ticket_flags(request: &Request<'_>, validity: &Validity, proven: bool) -> u32 {
    let mut flags = request.options() & (bits::FORWARDABLE | bits::PROXIABLE) | bits::INITIAL;
    if proven {
        flags |= bits::PREAUTHENTICATED;
    }
    if validity.renew_till.is_some() {
        flags |= bits::RENEWABLE;
    }
    flags
}

/// Returns the client's name for the ticket: as requested, or as stored if the client asks for
/// canonicalization.
fn shown_client(
    store: &Store,
    request: &Request<'_>,
    name: &PrincipalName,
    account: Guid,
) -> PrincipalName {
    let wants = request.options() & bits::CANONICALIZE != 0 || name.r#type == ENTERPRISE;
    let stored = store.object(account).and_then(Object::account_name);
    match stored {
        Some(stored) if wants => principal(1, &[stored]),
        _ => name.clone(),
    }
}

/// Builds the encrypted part of a reply.
pub(super) fn reply_part(store: &Store, request: &Request<'_>, grant: &Grant<'_>) -> ReplyPart {
    let validity = grant.validity;
    ReplyPart {
        key: encryption_key(grant.session),
        last_req: vec![LastReqValue {
            r#type: 0,
            value: time(validity.start),
        }],
        nonce: request.body.nonce,
        flags: TicketFlags(flags(grant.flags)),
        auth_time: time(validity.authenticated),
        start_time: Some(time(validity.start)),
        end_time: time(validity.end),
        renew_till: validity.renew_till.map(time),
        srealm: text(&store.domain().realm()),
        sname: grant.service_name.clone(),
    }
}

/// Wraps a reply part in its ASN.1 application tag, 25 (AS) or 26 (TGS), and encrypts it.
pub(super) fn seal_reply(
    part: &ReplyPart,
    tag: u8,
    key: &Key,
    usage: Usage,
    version: Option<u32>,
    entropy: &mut dyn Entropy,
) -> EncryptedData {
    let plain = der::wrap(0x60 | tag, &encode(part));
    EncryptedData {
        etype: key.kind().number(),
        kvno: version,
        cipher: key.encrypt(usage, &plain, entropy).into(),
    }
}
