/** Summarises and redacts definitions files. */
import { counted } from '../../text/amounts.ts'

export type Definitions = Readonly<Record<string, unknown>>

const KINDS: readonly (readonly [key: string, noun: string, plural?: string])[] = [
  ['users', 'user'],
  ['vhosts', 'vhost'],
  ['permissions', 'permission'],
  ['policies', 'policy', 'policies'],
  ['exchanges', 'exchange'],
  ['queues', 'queue'],
  ['bindings', 'binding'],
]

/** Returns counts such as `3 queues`. */
export function contentsOf(definitions: Definitions): readonly string[] {
  return KINDS.flatMap(([key, noun, plural]) => {
    const list = definitions[key]
    return Array.isArray(list) && list.length > 0 ? [counted(list.length, noun, plural)] : []
  })
}

/** The users are kept, but cannot sign in until they get a new password. */
export function withoutPasswords(definitions: Definitions): Definitions {
  const { users } = definitions
  if (!Array.isArray(users)) return definitions
  const bare = (users as readonly Readonly<Record<string, unknown>>[]).map(({ password_hash: _, ...user }) => ({
    ...user,
    password_hash: '',
  }))
  return { ...definitions, users: bare }
}

/** As `contentsOf`, for the bytes of a file in UTF-8 or UTF-16. Empty if they are not JSON: the node reports why. */
export function summaryOf(bytes: Uint8Array): readonly string[] {
  const [first, second] = bytes
  const encoding = first === 0xff || second === 0 ? 'utf-16le' : first === 0xfe || first === 0 ? 'utf-16be' : 'utf-8'
  try {
    return contentsOf(JSON.parse(new TextDecoder(encoding).decode(bytes)) as Definitions)
  } catch {
    return []
  }
}
