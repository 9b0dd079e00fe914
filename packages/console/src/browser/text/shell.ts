/** Builds the shell commands that are equivalent to a form. */

export interface ApiRequest {
  readonly method: 'PUT' | 'POST' | 'DELETE'
  /** Relative to the console's URL, such as `api/queues/%2F/orders`. */
  readonly path: string
  readonly body?: unknown
}

/** One line for `sh`; what needs quotes has them. */
export function shellLine(words: readonly string[]): string {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)).join(' ')
}

/** Without a password: curl asks for it. `base` is the address of the console. */
export function curlLine({ method, path, body }: ApiRequest, { base, user }: { base: string; user: string }): string {
  const content = body === undefined ? [] : ['-d', shownJson(body)]
  return shellLine(['curl', '-u', user, '-X', method, base + path, ...content])
}

/** Without passwords and their hashes, those in addresses of brokers neither. */
export function shownJson(value: unknown): string {
  return JSON.stringify(value, (name: string, inner: unknown) =>
    name === 'password' || name === 'password_hash' ? '...' : typeof inner === 'string' ? shownAddress(inner) : inner,
  )
}

/** `amqp://mover:secret@old-1/shop` with `...` for the password. */
function shownAddress(text: string): string {
  return text.replace(/^(amqps?:\/\/[^:@/]*:)[^@/]*(?=@)/, '$1...')
}
