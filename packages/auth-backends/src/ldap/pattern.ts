/** Substitutes variables such as `${username}` in the patterns of the LDAP configuration. Pure. */

export type Variables = Readonly<Record<string, string>>

const VARIABLE = /\${([a-z_]+)\}/g

/** An Active Directory name `DOMAIN\user` also provides `${ad_domain}` and `${ad_user}`. */
export function userVariables(username: string): Variables {
  const [, domain, user] = /^([^\\]+)\\(.+)$/s.exec(username) ?? []
  return domain === undefined || user === undefined ? { username } : { username, ad_domain: domain, ad_user: user }
}

export function fill(pattern: string, variables: Variables): string {
  return substitute(pattern, variables, (value) => value)
}

/** Fills a DN so that each value stays one attribute value (RFC 4514 §2.4). `${user_dn}` is a DN already. */
export function fillEntry(pattern: string, variables: Variables): string {
  return substitute(pattern, variables, (value, name) => (name === 'user_dn' ? value : escapeValue(value)))
}

/** Fills a regular expression so that each value matches only itself. */
export function fillExpression(pattern: string, variables: Variables): string {
  return substitute(pattern, variables, (value) => value.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'), true)
}

/** Unless `isAlwaysEncoded`, a pattern that consists of one variable takes its value as it is. */
function substitute(
  pattern: string,
  variables: Variables,
  encode: (value: string, name: string) => string,
  isAlwaysEncoded = false,
): string {
  return pattern.replace(VARIABLE, (whole, name: string) => {
    const value = Object.hasOwn(variables, name) ? variables[name] : undefined
    if (value === undefined) return whole
    return whole === pattern && !isAlwaysEncoded ? value : encode(value, name)
  })
}

function escapeValue(value: string): string {
  return value.replace(/[\\",+;<>=]|^[ #]| $/g, '\\$&').replaceAll('\0', '\\00')
}
