/**
 * Case-insensitive regex fragments for the labels that introduce secrets in notes and logs, in many languages. Short labels must be
 * at the start of a word; longer ones can also be a suffix (`cipassword`).
 */

const START = '(?<![a-zß-žа-я])';

export const PASSWORD_LABEL =
  '(?:pass(?:word|wd|phrase|wort|code)s?|passwörter|kennw(?:ort|örter)|contrase(?:n|ñ|Ã±)as?|wachtwoord(?:en)?|lösenord(?:et)?|jelsz(?:[óo]|ava)|salasana' +
  '|парол(?:[ьяиа]|ем)|密[码碼]|口令|パスワード|비밀번호|암호(?!화)|κωδικός|mật khẩu|kata sandi|รหัสผ่าน|पासवर्ड' +
  '|كلمة (?:ال)?(?:مرور|سر)|باسورد|رمز عبور|סיסמה' +
  // As in `rootpw`, but not at the end of a key in base64.
  '|(?<![a-z\\d+/])[a-z]{1,10}pw' +
  `|${START}(?:pass|psk|pwd|pw|mdp|mots? de passe|senhas?|palavra-passe|parola|paswoord|clave de (?:acceso|admin|root)|has[łl]o|heslo|geslo|lozinka|adgangskoden?|kodeord` +
  '|passord(?:et)?|şifre(?:si)?|(?:wpa\\d?|wep|wi-?fi|w-?lan)[- ]?(?:key|schlüssel)))';

/** Labels that can precede a secret without a colon, as in `API key x`. */
export const PROSE_LABEL = `(?:(?!pass )${PASSWORD_LABEL}|(?:api|access|secret|recovery|license)[- ]key|${START}community)`;

export const SECRET_LABEL =
  `(?:${PASSWORD_LABEL}|secrets?|${START}token|(?<=auth|access|api|user|session|bearer|bot|refresh)token` +
  '|(?:api|access|private|priv|client|secret|auth|encryption|shared|master|signing|account|recovery|license)[-_ ]?(?:keys?|codes?)' +
  '|токен|令牌|密[钥鑰]|api[- ](?:schlüssel|ключ)|ключ api' +
  `|credentials?|cookie|${START}(?:creds|pin(?:[- ]?code)?|(?:snmp[- ])?community(?: string)?))`;

/** Words that introduce an account and its password. Longer ones also match at the end of a compound word (`Standardzugang`). */
export const LOGIN_LABEL =
  '(?:log[- ]?[io]n|credentials?|access|username|zugang(?:sdaten)?|anmeldung|benutzer(?:name)?|connexion|identifiants?|utilisateur' +
  '|acceso|usuario|credenciales|accesso|utente|credenziali|acesso|inloggning|toegang|gebruiker|dostęp|логин' +
  `|${START}(?:sign-?in|creds|user|admin|account|ssh|s?ftp|smb|vnc|rdp|console|web ?(?:ui|gui|interface)|gui|ipmi|i?drac\\d?|ilo\\d?|i?bmc|kvm` +
  '|xcc|irmc|cimc|konto|acc[eè]s|compte))(?![a-zß-žа-я-])';

/** Matches any text that contains a password label. */
export const PASSWORD_NAME = new RegExp(PASSWORD_LABEL, 'i');

const WHOLE_LABEL = new RegExp(`(?:^|[\\s(/_-])${PASSWORD_LABEL}\\)?$`, 'i');

/** Whether a table cell is a password heading: `Password`, `root password` or `PW`, but not `Password policy`. */
export function isPasswordLabel(cell: string): boolean {
  return cell.length <= 40 && WHOLE_LABEL.test(cell.replace(/[*_`:]/g, '').trim());
}
