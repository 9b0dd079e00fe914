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

/** One character of a JSON string. */
const CHARACTER = /(?:[^"\\]|\\.)/.source
const TO_FIRST_COLON = `(?:(?!:)${CHARACTER})*:`
/**
 * A URI in which a colon is followed by `/`, `?` or `#` and then by `@` is hidden as a whole. The end of its password is
 * unknown, because `u:p@ss/word@h` has the same form as `u:p@h/team@shop`. The node sends a placeholder for it.
 */
const AMBIGUOUS_URI = `(amqps?:${TO_FIRST_COLON}(?:(?![/?#])${CHARACTER})*[/?#]${CHARACTER}*@${CHARACTER}*|%STORED%-URI-\\d+)`
const USER_PASSWORD = `(?<=amqps?:${TO_FIRST_COLON})${CHARACTER}*(?=@)`
const TLS_KEY_PASSWORD = /(?<=amqps:\/\/[^"]*[?&]password=)(?:[^&"\\]|\\.)+/.source
/** The secret part of an AMQP URI inside JSON text. */
const URI_SECRET = new RegExp(`${AMBIGUOUS_URI}|${USER_PASSWORD}|${TLS_KEY_PASSWORD}`, 'gi')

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
 * refuses to run the command if one is unset. An ambiguous URI becomes a variable such as URI_1.
 */
export function shellLine(words: readonly string[]): string {
  let variables = 0
  const variable = (_: string, wholeUri: string | undefined): string => {
    variables += 1
    return `'"\${${wholeUri === undefined ? 'URI_PASSWORD' : 'URI'}_${variables}:?}"'`
  }
  const quote = (word: string): string => {
    const quoted = `'${word.replaceAll("'", `'\\''`)}'`
    return word.startsWith('{"') ? quoted.replace(URI_SECRET, variable) : quoted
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
