//! How well-known programs take a password. Options with a secret name, such as `--password`, need no entry.

use PasswordArg::{Attached, Flag, Operand, OperandNoWord, UserAnd, ValueOfName};

#[derive(Clone, Copy)]
pub(super) enum PasswordArg {
    /// `-p secret`, `-psecret` or `-p=secret`.
    Flag(&'static str),
    /// Only `-psecret`; the bare option prompts for the password.
    Attached(&'static str),
    /// An option whose value is a user name, this separator and the password.
    UserAnd(&'static str, u8),
    /// Like `Flag`, but only if the word before it ends with the name of a secret: `-n auth.password -v secret`.
    ValueOfName(&'static str),
    /// The argument with this index, not counting options, shares and drives.
    Operand(usize),
    /// Like `Operand`, for a program name that also occurs in prose: a plain word counts only after an option.
    OperandNoWord(usize),
}

/// Names of programs, the subcommand that must come first (if any), and where the password is.
pub(super) type Program = (&'static [&'static str], &'static str, &'static [PasswordArg]);

#[rustfmt::skip]
pub(super) const PROGRAMS: &[Program] = &[
    (&["curl"], "", &[UserAnd("-u", b':'), UserAnd("-U", b':'), UserAnd("--user", b':'),
        UserAnd("--proxy-user", b':'), UserAnd("-b", b'=')]),
    (&["kubectl"], "secret", &[UserAnd("--from-literal", b'=')]),
    (&["sp_addlogin"], "", &[Operand(1)]),
    (&["etcdctl"], "", &[UserAnd("--user", b':')]),
    (&["lftp"], "", &[UserAnd("-u", b',')]),
    (&["smbclient", "rpcclient", "winexe"], "", &[UserAnd("-U", b'%'), UserAnd("--user", b'%')]),
    (&["mysql", "mysqldump", "mysqladmin", "mysqlimport", "mysqlcheck", "mysqlsh", "mysqlbinlog", "mariadb",
        "mariadb-dump"], "", &[Attached("-p")]),
    (&["7z", "7za", "rar", "unrar"], "", &[Attached("-p"), Attached("-hp")]),
    (&["sshpass", "mongo", "mongosh", "mongodump", "mongorestore", "mongoexport", "mongoimport", "cqlsh", "psexec",
        "psexec64", "useradd", "usermod", "rdesktop", "evil-winrm", "cypher-shell", "rabbitmqadmin", "certutil",
        "crackmapexec", "unlock-keychain"], "", &[Flag("-p")]),
    (&["docker", "podman", "helm", "skopeo", "az", "oc"], "login", &[Flag("-p")]),
    (&["zip", "unzip", "sqlcmd", "osql", "isql", "bcp", "ipmitool", "mosquitto_pub", "mosquitto_sub"], "", &[Flag("-P")]),
    (&["redis-cli", "valkey-cli"], "", &[Flag("-a")]),
    (&["ldapsearch", "ldapadd", "ldapmodify", "ldapdelete", "ldapwhoami"], "", &[Flag("-w")]),
    (&["ldappasswd"], "", &[Flag("-w"), Flag("-s"), Flag("-a")]),
    (&["snmpwalk", "snmpget", "snmpset", "snmpbulkwalk"], "", &[Flag("-c"), Flag("-A"), Flag("-X")]),
    (&["snmp-server"], "community", &[Operand(0)]),
    (&["ssh-keygen"], "", &[Flag("-N"), Flag("-P")]),
    (&["openssl"], "enc", &[Flag("-k"), Flag("-K")]),
    (&["openssl"], "passwd", &[OperandNoWord(0)]),
    (&["az"], "keyvault", &[Flag("--value")]),
    (&["iscsiadm"], "", &[ValueOfName("-v"), ValueOfName("--value")]),
    (&["signtool"], "", &[Flag("/p")]),
    (&["xfreerdp"], "", &[Attached("/p:"), Attached("/pth:")]),
    (&["schtasks"], "", &[Flag("/p"), Flag("/rp")]),
    (&["sqlplus", "expdp", "impdp"], "", &[UserAnd("", b'/')]),
    (&["net", "net1"], "user", &[Operand(1)]),
    (&["net", "net1"], "use", &[Operand(0)]),
    (&["htpasswd", "mosquitto_passwd"], "", &[OperandNoWord(2)]),
    (&["vault", "bao"], "login", &[OperandNoWord(0)]),
    (&["wpa_passphrase"], "", &[Operand(1)]),
    (&["rabbitmqctl"], "add_user", &[Operand(1)]),
    (&["rabbitmqctl"], "change_password", &[Operand(1)]),
    (&["ConvertTo-SecureString"], "", &[Operand(0)]),
];
