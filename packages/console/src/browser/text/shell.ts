/** Builds the shell commands that are equivalent to a form. They never contain a password or a placeholder for one. */
import { exactText } from './exact-json.ts'

export interface ApiRequest {
  readonly method: 'PUT' | 'POST' | 'DELETE'
  /** Relative to the console's URL, such as `api/queues/%2F/orders`. */
  readonly path: string
  readonly body?: unknown
}

/** Options by name, without dashes. `true` is a flag; `false` and undefined are omitted. */
export type CtlOptions = Readonly<Record<string, string | boolean | undefined>>

/** The first colon starts a password, unless it is in an IPv6 address or precedes a port of three to five digits. */
const PASSWORD_START = /(?<=amqps?:\/\/(?!\[)[^:/"]*:)(?!\d{3,5}(?:\/|\?\w+=))/.source
const PASSWORD_CHARACTER = /(?![?&]password=)(?:[^"\\]|\\.)/.source
/**
 * A password ends at the last `@` before a slash, or else at the last `@`. In `u:p@ss/word@h` it is therefore only `p`,
 * because that text has the same form as the valid `u:p@h/team@shop`.
 */
const USER_PASSWORD = new RegExp(`${PASSWORD_START}(?:(?:(?!/)${PASSWORD_CHARACTER})*|(?:${PASSWORD_CHARACTER})*)(?=@)`)
const TLS_KEY_PASSWORD = /(?<=amqps:\/\/[^"]*[?&]password=)(?:[^&"\\]|\\.)+/
/** A password in an AMQP URI inside JSON text. */
const URI_PASSWORD = new RegExp(`${USER_PASSWORD.source}|${TLS_KEY_PASSWORD.source}`, 'gi')

/** The words of a `ctl` command, arranged so that a name that starts with a dash is not read as an option. */
export function ctlWords(command: string, values: readonly string[], { vhost, ...others }: CtlOptions = {}): string[] {
  const scope = optionWords('vhost', vhost)
  const options = Object.entries(others).flatMap(([name, value]) => optionWords(name, value))
  return values.some((value) => value.startsWith('-'))
    ? [command, ...scope, ...options, '--', ...values]
    : [command, ...scope, ...values, ...options]
}

function optionWords(name: string, value: CtlOptions[string]): readonly string[] {
  if (typeof value !== 'string') return value === true ? [`--${name}`] : []
  return value.startsWith('-') ? [`--${name}=${value}`] : [name === 'vhost' ? '-p' : `--${name}`, value]
}

/**
 * Quotes words for `sh`. Passwords in URIs become the variables URI_PASSWORD_1, URI_PASSWORD_2 and so on, and the shell
 * refuses to run the command if one is unset.
 */
export function shellLine(words: readonly string[]): string {
  let passwords = 0
  const variable = (): string => {
    passwords += 1
    return `'"\${URI_PASSWORD_${passwords}:?}"'`
  }
  const quote = (word: string): string => {
    const quoted = `'${word.replaceAll("'", `'\\''`)}'`
    return word.startsWith('{"') ? quoted.replace(URI_PASSWORD, variable) : quoted
  }
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : quote(word))).join(' ')
}

/** `base` is the console's URL. curl prompts for the user's own password. */
export function curlLine({ method, path, body }: ApiRequest, { base, user }: { base: string; user: string }): string {
  const content = body === undefined ? [] : ['-d', exactText(body)]
  return shellLine(['curl', '-u', user, '-X', method, base + path, ...content])
}

/** A request that sets a user's password gets no curl line, because curl cannot prompt for a part of the body. */
export function hasCredentials({ body }: ApiRequest): boolean {
  return 'password' in Object(body) || 'password_hash' in Object(body)
}

/** JSON for display, with the passwords in AMQP URIs masked. */
export function shownJson(value: unknown): string {
  return exactText(value).replace(URI_PASSWORD, '...')
}
