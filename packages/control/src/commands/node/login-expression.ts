/** Recognises the expression with which Puppet's module checks a password. Only its two string literals vary. */

export interface LoginCheck {
  readonly user: string
  readonly password: string
}

/** A literal has at most 65,535 characters, which bounds the stack of the regular expression. */
const ARGUMENT = String.raw`\s*list_to_binary\(\s*"((?:[^"\\]|\\.){0,65535})"\s*\)\s*`
const LOGIN_CHECK = new RegExp(
  `^rabbit_access_control:check_user_pass_login\\(${ARGUMENT},${ARGUMENT}\\)\\s*\\.?$`,
  's',
)

const ESCAPE = /\\(?:([0-7]{1,3})|x([\da-fA-F]{2})|(.))/gs
/** Erlang's named escape sequences. After a backslash, any other character stands for itself. */
const NAMED_ESCAPES: Readonly<Record<string, string>> = {
  b: '\b',
  d: '\x7f',
  e: '\x1b',
  f: '\f',
  n: '\n',
  r: '\r',
  s: ' ',
  t: '\t',
  v: '\v',
}

/** Undefined for any other expression. */
export function loginCheckOf(expression: string): LoginCheck | undefined {
  const [, user, password] = LOGIN_CHECK.exec(expression.trim()) ?? []
  if (user === undefined || password === undefined) return undefined
  return { user: unescaped(user), password: unescaped(password) }
}

function unescaped(literal: string): string {
  return literal.replace(ESCAPE, (_, octal?: string, hexadecimal?: string, character: string = '') => {
    if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8))
    if (hexadecimal !== undefined) return String.fromCharCode(Number.parseInt(hexadecimal, 16))
    return NAMED_ESCAPES[character] ?? character
  })
}
