//! Finds a user's groups in an LDAP directory, however many there are.
//!
//! Servers limit their results in three ways. Active Directory returns a long attribute in ranges, and a long search in
//! pages. OpenLDAP by default ends a search after 500 entries even with paging; then each mapped group is looked up.

use std::collections::BTreeSet;

use ldap3::controls::PagedResults;
use ldap3::{Scope, SearchEntry};

use super::responses::next_page;
use super::{
    ADMIN_LIMIT_EXCEEDED, Directory, INVALID_DN_SYNTAX, NO_SUCH_OBJECT, REFERRAL, SIZE_LIMIT_EXCEEDED, SUCCESS, fill,
    values,
};
use crate::limits::LDAP_GROUPS_MAX;
use crate::sso::identity::SsoError;

/// Entries per page; below the default limits of OpenLDAP and Active Directory.
const PAGE_SIZE: i32 = 250;
/// Maximum number of pages or ranges, in case a server keeps sending empty ones.
const REQUESTS_MAX: usize = 100;
/// The attribute list that requests no attributes.
const NO_ATTRIBUTES: &str = "1.1";
/// Active Directory's matching rule that follows nested groups.
const IN_CHAIN: &str = ":1.2.840.113556.1.4.1941:";
/// How the name of a part of `memberOf` begins, in lower case.
const RANGE_PREFIX: &str = "memberof;range=";

/// The DNs of a user's groups.
#[derive(Default)]
pub(super) struct Groups {
    pub(super) names: BTreeSet<String>,
    /// Groups that are not mapped may be missing.
    pub(super) has_more: bool,
}

impl Directory<'_> {
    pub(super) async fn groups_of(
        &mut self,
        user: &SearchEntry,
        login: &str,
        mapped: &BTreeSet<String>,
    ) -> Result<Groups, SsoError> {
        let settings = self.settings;
        let mut groups = Groups::default();
        let primary = self.primary_group(user).await?;
        match &settings.group_search {
            None => {
                groups.names = self.member_of(user).await?;
                groups.names.extend(primary);
            }
            Some((base, filter)) => {
                self.add_matching(&mut groups, base, &fill(filter, login, &user.dn), mapped).await?;
                if let Some(primary) = &primary
                    && filter.contains(IN_CHAIN)
                {
                    self.add_matching(&mut groups, base, &fill(filter, login, primary), mapped).await?;
                }
                groups.names.extend(primary.filter(|primary| is_below(primary, base)));
            }
        }
        Ok(groups)
    }

    /// Adds the groups below `base` that match the filter.
    async fn add_matching(
        &mut self,
        groups: &mut Groups,
        base: &str,
        filter: &str,
        mapped: &BTreeSet<String>,
    ) -> Result<(), SsoError> {
        let mut cookie = Vec::new();
        for _ in 0..REQUESTS_MAX {
            self.ldap.with_controls(PagedResults { size: PAGE_SIZE, cookie });
            let (page, result) = self.search(base, Scope::Subtree, filter, &[NO_ATTRIBUTES]).await?;
            groups.names.extend(page.into_iter().map(|group| group.dn));
            cookie = next_page(&result).ok_or_else(|| self.malformed("paging control"))?;
            match result.rc {
                SUCCESS if cookie.is_empty() => return Ok(()),
                SUCCESS if groups.names.len() < LDAP_GROUPS_MAX => {}
                SUCCESS | SIZE_LIMIT_EXCEEDED | ADMIN_LIMIT_EXCEEDED => break,
                code => return Err(self.settings.unexpected("the search below `group_base`", code)),
            }
        }
        groups.has_more = true;
        for name in mapped.iter().filter(|name| is_below(name, base)) {
            let (found, result) = self.search(name, Scope::Base, filter, &[NO_ATTRIBUTES]).await?;
            match result.rc {
                SUCCESS => groups.names.extend(found.into_iter().map(|group| group.dn)),
                // The mapping is outdated or mistyped.
                NO_SUCH_OBJECT | INVALID_DN_SYNTAX | REFERRAL => {}
                code => return Err(self.settings.unexpected("the lookup of a mapped group", code)),
            }
        }
        Ok(())
    }

    /// Returns all values of the user's `memberOf`, requesting the ranges that the entry lacks.
    async fn member_of(&mut self, user: &SearchEntry) -> Result<BTreeSet<String>, SsoError> {
        let mut names = BTreeSet::from_iter(values(user, "memberOf"));
        let mut next = take_range(user, &mut names);
        for _ in 0..REQUESTS_MAX {
            let Some(first) = next else { return Ok(names) };
            let attribute = format!("memberOf;range={first}-*");
            let (found, result) = self.search(&user.dn, Scope::Base, "(objectClass=*)", &[&attribute]).await?;
            if result.rc != SUCCESS {
                return Err(self.settings.unexpected("the request for more of `memberOf`", result.rc));
            }
            next = found.first().and_then(|entry| take_range(entry, &mut names));
        }
        Err(SsoError::Provider(format!("{}: `memberOf` has more than {REQUESTS_MAX} ranges", self.settings.url)))
    }

    /// Returns the primary group of an Active Directory user, which neither `memberOf` nor `member` mentions.
    async fn primary_group(&mut self, user: &SearchEntry) -> Result<Option<String>, SsoError> {
        let (Some(sid), Some(domain)) = (primary_group_sid(user), domain_of(&user.dn)) else { return Ok(None) };
        let escaped: String = sid.iter().map(|byte| format!("\\{byte:02x}")).collect();
        let filter = format!("(objectSid={escaped})");
        let (mut found, result) = self.search(domain, Scope::Subtree, &filter, &[NO_ATTRIBUTES]).await?;
        match result.rc {
            // The service account may be allowed to see only a part of the domain.
            SUCCESS | NO_SUCH_OBJECT => Ok(found.pop().map(|group| group.dn)),
            code => Err(self.settings.unexpected("the search for the primary group", code)),
        }
    }
}

/// Adds the values of an attribute such as `memberOf;range=0-1499`, and returns where the next range begins. The last
/// range ends with `*`.
fn take_range(entry: &SearchEntry, names: &mut BTreeSet<String>) -> Option<u64> {
    let (attribute, part) = entry.attrs.iter().find(|(name, _)| name.to_ascii_lowercase().starts_with(RANGE_PREFIX))?;
    names.extend(part.iter().cloned());
    let (_, last) = attribute.rsplit_once('-')?;
    last.parse::<u64>().ok()?.checked_add(1)
}

/// A SID ends with a relative id of four bytes. The group's SID is the user's, with `primaryGroupID` in that place.
fn primary_group_sid(user: &SearchEntry) -> Option<Vec<u8>> {
    let relative_id: u32 = values(user, "primaryGroupID").first()?.parse().ok()?;
    // The client library files a value that happens to be valid UTF-8 as text.
    let binary = user.bin_attrs.get("objectSid").and_then(|all| all.first()).map(Vec::as_slice);
    let sid = binary.or_else(|| Some(user.attrs.get("objectSid")?.first()?.as_bytes()))?;
    let (domain, _user) = sid.split_last_chunk::<4>()?;
    Some([domain, &relative_id.to_le_bytes()[..]].concat())
}

/// Returns the `DC=` components at the end of a DN.
fn domain_of(dn: &str) -> Option<&str> {
    let is_domain = |part: &&str| part.get(..3).is_some_and(|key| key.eq_ignore_ascii_case("dc="));
    let length_with_commas: usize = dn.rsplit(',').take_while(is_domain).map(|part| part.len() + 1).sum();
    dn.get(dn.len() - length_with_commas.checked_sub(1)?..)
}

/// Whether `dn` is `base` or an entry below it.
fn is_below(dn: &str, base: &str) -> bool {
    let [dn, base] = [dn, base].map(|name| format!(",{}", name.to_lowercase().replace(' ', "")));
    base == "," || dn.ends_with(&base)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_split_only_between_their_components() {
        assert_eq!(domain_of(r"CN=Hopper\, Grace,OU=Staff,DC=corp,dc=example"), Some("DC=corp,dc=example"));
        assert_eq!(domain_of("cn=grace,o=corp"), None);
        assert!(is_below("CN=Blue Team,OU=Groups,DC=corp", "ou=groups, dc=corp"));
        assert!(!is_below("cn=blue,xou=groups,dc=corp", "ou=groups,dc=corp"));
    }
}
