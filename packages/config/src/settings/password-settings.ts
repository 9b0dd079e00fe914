/** Rules for the passwords of internal users: their hash function, and RabbitMQ's credential validators. */
import { compilePattern } from '@warren/model'
import { optional, single, type ValuesOf } from '../values/setting.ts'
import { oneOf, PATTERN, wholeNumber } from '../values/setting-type.ts'

const ANY = 'rabbit_credential_validator_accept_everything'
const LENGTH = 'rabbit_credential_validator_min_password_length'
const REGEXP = 'rabbit_credential_validator_password_regexp'
const HASHES = { rabbit_password_hashing_sha256: 'sha256', rabbit_password_hashing_sha512: 'sha512' } as const

export const PASSWORD_SETTINGS = {
  passwordHashing: single({
    key: 'password_hashing_module',
    type: { ...oneOf(HASHES, 'sha512'), nearest: () => 'sha256' as const },
    default: 'sha256' as const,
    defaultText: '`rabbit_password_hashing_sha256`',
    text: 'The hash function for new passwords. Another module causes a warning, and SHA-256 is used. Imported hashes may also be MD5.',
  }),
  passwordValidator: single({
    key: 'credential_validator.validation_backend',
    type: oneOf({ [ANY]: ANY, [LENGTH]: LENGTH, [REGEXP]: REGEXP }, LENGTH),
    default: ANY,
    text: 'The rule for new passwords that are set through this node: by ctl, the HTTP API, the console, a definitions file or `default_pass`. Password hashes cannot be checked.',
  }),
  passwordBytesMin: single({
    key: 'credential_validator.min_length',
    type: wholeNumber(0, 1e6, 12),
    default: 5,
    unit: 'bytes',
    text: `Minimum password length for \`${LENGTH}\`.`,
  }),
  passwordPattern: optional({
    key: 'credential_validator.regexp',
    type: PATTERN,
    text: `The pattern that passwords must match for \`${REGEXP}\`.`,
  }),
}

export type PasswordRules = Omit<ValuesOf<typeof PASSWORD_SETTINGS>, 'passwordHashing'>

export function checkPasswordRules({ passwordValidator, passwordPattern }: PasswordRules, problems: string[]): void {
  if (passwordValidator === REGEXP && passwordPattern === undefined)
    problems.push(`credential_validator.validation_backend = ${REGEXP} needs credential_validator.regexp`)
}

/** Why the password is refused, in RabbitMQ's words. Undefined if it is accepted. */
export function passwordProblem(rules: PasswordRules, password: string): string | undefined {
  const { passwordValidator, passwordBytesMin, passwordPattern = '' } = rules
  if (passwordValidator === LENGTH && Buffer.byteLength(password) < passwordBytesMin)
    return `minimum required password length is ${passwordBytesMin}`
  if (passwordValidator !== REGEXP) return undefined
  const pattern = compilePattern(passwordPattern)
  return pattern.ok && pattern.value.matches(password)
    ? undefined
    : 'provided password does not match the validator regular expression'
}
