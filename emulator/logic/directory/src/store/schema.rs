//! The attributes that the directory supports: their spelling, syntax and who may write them.
//!
//! They are those that Windows Server's schema allows on users, computers, groups, contacts and
//! containers (MS-ADA1 to MS-ADA3, MS-ADSC). Deliberately not done here: reading the schema through
//! LDAP, security descriptors, and the attributes of replication, licensing and message queues.

use std::sync::LazyLock;

/// The syntax of an attribute, which determines how its values are compared and ordered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syntax {
    /// Text, case ignored.
    Text,
    /// A signed decimal number.
    Number,
    /// `TRUE` or `FALSE`.
    Truth,
    /// Bytes.
    Bytes,
    /// A distinguished name, kept as it was written.
    Name,
    /// A reference to another object. Clients read and write its distinguished name, but its GUID
    /// is stored, so that the value survives renames (MS-ADTS 3.1.1.1.6).
    Reference,
    /// Generalized time.
    Time,
    /// A security identifier; filters may give `S-1-…`.
    Sid,
}

/// The kind of caller that may write an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Writer {
    /// Any caller with the necessary right.
    Caller,
    /// The directory alone.
    Directory,
    /// Nobody: the value is computed when it is read.
    Nobody,
}

/// One attribute.
#[derive(Clone, Copy, Debug)]
pub struct Attribute {
    /// Its spelling.
    pub name: &'static str,
    /// Its syntax.
    pub syntax: Syntax,
    /// At most one value.
    pub single: bool,
    /// The kind of caller that may write it.
    pub writer: Writer,
    /// The global catalogue has it (`isMemberOfPartialAttributeSet`).
    pub in_catalogue: bool,
}

/// Finds an attribute by its case-insensitive name.
#[must_use]
pub fn find(name: &str) -> Option<&'static Attribute> {
    let at = ATTRIBUTES.binary_search_by(|one| folded(one.name).cmp(folded(name)));
    ATTRIBUTES.get(at.ok()?)
}

/// Returns the stored attributes that refer to other objects.
pub(super) fn references() -> impl Iterator<Item = &'static str> {
    let refers = |one: &&Attribute| one.syntax == Syntax::Reference && one.writer != Writer::Nobody;
    ATTRIBUTES.iter().filter(refers).map(|one| one.name)
}

fn folded(name: &str) -> impl Iterator<Item = u8> {
    name.bytes().map(|letter| letter.to_ascii_lowercase())
}

/// All attributes, sorted by name without regard to case.
static ATTRIBUTES: LazyLock<Vec<Attribute>> = LazyLock::new(|| {
    let of_kind = |&(syntax, count, writer, names): &Kind| {
        names.split_ascii_whitespace().map(move |name| Attribute {
            name: name.trim_end_matches('*'),
            syntax,
            single: count == Count::One,
            writer,
            in_catalogue: name.ends_with('*'),
        })
    };
    let mut all: Vec<Attribute> = KINDS.iter().flat_map(of_kind).collect();
    all.sort_by(|one, other| folded(one.name).cmp(folded(other.name)));
    all
});

#[derive(Clone, Copy, PartialEq, Eq)]
enum Count {
    One,
    Many,
}

/// A group of attributes that differ only in name. A star marks those in the global catalogue.
type Kind = (Syntax, Count, Writer, &'static str);

const KINDS: &[Kind] = &[
    (
        Syntax::Text,
        Count::One,
        Writer::Caller,
        "adminDescription adminDisplayName c* cn* co comment company dc* department displayName* \
         division dNSHostName* dSHeuristics employeeID employeeNumber employeeType \
         facsimileTelephoneNumber gecos generationQualifier givenName* gPLink* homeDirectory \
         homeDrive homePhone* homePostalAddress info initials ipPhone* l* location* loginShell \
         mail* middleName mobile msDS-cloudExtensionAttribute1* msDS-cloudExtensionAttribute2* \
         msDS-cloudExtensionAttribute3* msDS-cloudExtensionAttribute4* \
         msDS-cloudExtensionAttribute5* msDS-cloudExtensionAttribute6* \
         msDS-cloudExtensionAttribute7* msDS-cloudExtensionAttribute8* \
         msDS-cloudExtensionAttribute9* msDS-cloudExtensionAttribute10* \
         msDS-cloudExtensionAttribute11* msDS-cloudExtensionAttribute12* \
         msDS-cloudExtensionAttribute13* msDS-cloudExtensionAttribute14* \
         msDS-cloudExtensionAttribute15* msDS-cloudExtensionAttribute16* \
         msDS-cloudExtensionAttribute17* msDS-cloudExtensionAttribute18* \
         msDS-cloudExtensionAttribute19* msDS-cloudExtensionAttribute20* msSFU30Name \
         msSFU30NisDomain msTSHomeDirectory msTSHomeDrive msTSInitialProgram msTSProfilePath \
         msTSWorkDirectory name* nisMapName notes operatingSystem operatingSystemHotfix \
         operatingSystemServicePack operatingSystemVersion pager personalTitle \
         physicalDeliveryOfficeName postalCode preferredLanguage profilePath sAMAccountName* \
         scriptPath sn* st* street* streetAddress telephoneNumber* title unixHomeDirectory \
         userParameters userPrincipalName* userWorkstations wWWHomePage",
    ),
    (
        Syntax::Text,
        Count::Many,
        Writer::Caller,
        "altSecurityIdentities* businessCategory carLicense departmentNumber description* \
         ipHostNumber labeledURI memberUid msDS-AdditionalDnsHostName msDS-AllowedToDelegateTo o* \
         objectClass* otherFacsimileTelephoneNumber otherHomePhone otherIpPhone* \
         otherLoginWorkstations otherMailbox otherMobile otherPager otherTelephone \
         otherWellKnownObjects ou* postalAddress postOfficeBox proxyAddresses roomNumber \
         serialNumber servicePrincipalName* uid uPNSuffixes url wellKnownObjects*",
    ),
    (
        Syntax::Text,
        Count::One,
        Writer::Directory,
        "dnsRoot nETBIOSName",
    ),
    (
        Syntax::Number,
        Count::One,
        Writer::Caller,
        "accountExpires adminCount codePage countryCode forceLogoff gidNumber gPOptions groupType* \
         lockoutDuration lockOutObservationWindow lockoutThreshold lockoutTime maxPwdAge minPwdAge \
         minPwdLength ms-DS-MachineAccountQuota msDS-SupportedEncryptionTypes \
         msTSMaxConnectionTime msTSMaxDisconnectionTime msTSMaxIdleTime msTSRemoteControl \
         nTMixedDomain primaryGroupID* pwdHistoryLength pwdLastSet pwdProperties shadowExpire \
         shadowFlag shadowInactive shadowLastChange shadowMax shadowMin shadowWarning uidNumber \
         userAccountControl*",
    ),
    (
        Syntax::Number,
        Count::One,
        Writer::Directory,
        "badPasswordTime badPwdCount instanceType* lastLogoff lastLogon lastLogonTimestamp* \
         logonCount msDS-Behavior-Version sAMAccountType* systemFlags uSNChanged* uSNCreated*",
    ),
    (
        Syntax::Truth,
        Count::One,
        Writer::Caller,
        "msTSAllowLogon msTSBrokenConnectionAction msTSConnectClientDrives \
         msTSConnectPrinterDrives msTSDefaultToMainPrinter msTSReconnectionAction \
         showInAdvancedViewOnly",
    ),
    (
        Syntax::Truth,
        Count::One,
        Writer::Directory,
        "isCriticalSystemObject isDeleted* isRecycled*",
    ),
    (
        Syntax::Bytes,
        Count::One,
        Writer::Caller,
        "logonHours logonWorkstation thumbnailLogo thumbnailPhoto unicodePwd userCert*",
    ),
    (
        Syntax::Bytes,
        Count::Many,
        Writer::Caller,
        "cACertificate* jpegPhoto photo telexNumber userCertificate* userPassword userPKCS12 \
         userSMIMECertificate*",
    ),
    (Syntax::Bytes, Count::One, Writer::Directory, "objectGUID*"),
    (
        Syntax::Name,
        Count::One,
        Writer::Directory,
        "fSMORoleOwner lastKnownParent msDS-parentdistname nCName objectCategory* \
         rIDManagerReference serverReference",
    ),
    (
        Syntax::Reference,
        Count::One,
        Writer::Caller,
        "assistant managedBy manager*",
    ),
    (
        Syntax::Reference,
        Count::Many,
        Writer::Caller,
        "member* msDS-PrimaryComputer* secretary seeAlso showInAddressBook",
    ),
    (
        Syntax::Sid,
        Count::One,
        Writer::Directory,
        "mS-DS-CreatorSID objectSid*",
    ),
    (
        Syntax::Time,
        Count::One,
        Writer::Directory,
        "whenChanged* whenCreated*",
    ),
    (Syntax::Text, Count::One, Writer::Nobody, "canonicalName*"),
    (
        Syntax::Name,
        Count::One,
        Writer::Nobody,
        "distinguishedName*",
    ),
    (
        Syntax::Number,
        Count::One,
        Writer::Nobody,
        "msDS-KeyVersionNumber primaryGroupToken*",
    ),
    (
        Syntax::Reference,
        Count::Many,
        Writer::Nobody,
        "directReports* managedObjects* memberOf*",
    ),
    (
        Syntax::Sid,
        Count::Many,
        Writer::Nobody,
        "tokenGroups* tokenGroupsGlobalAndUniversal* tokenGroupsNoGCAcceptable*",
    ),
    (
        Syntax::Time,
        Count::One,
        Writer::Nobody,
        "createTimeStamp* modifyTimeStamp*",
    ),
];
