/** Redacts definitions files. */

export type Definitions = Readonly<Record<string, unknown>>

/** An import keeps the present password of a user who has no key for it, whereas an empty hash would remove it. */
export function withoutPasswords(definitions: Definitions): Definitions {
  const { users } = definitions
  if (!Array.isArray(users)) return definitions
  const bare = (users as readonly Definitions[]).map(
    ({ password_hash: _hash, hashing_algorithm: _algorithm, ...user }) => user,
  )
  return { ...definitions, users: bare }
}
