/**
 * The patterns in scopes: `*` matches any text, `{vhost}` and `{CLAIM}` are variables, and the rest is URL-encoded.
 * The value of a variable is always literal text, so a user who controls a claim cannot widen a scope. Pure.
 */

export type Claims = Readonly<Record<string, unknown>>

/** `vhost` is the virtual host that is being accessed. */
export type Wildcard = (text: string, vhost: string) => boolean

/** Stands for `{vhost}` among the pieces of a pattern. */
const VHOST = Symbol('vhost')
type Piece = string | typeof VHOST

/** Returns undefined if the percent-encoding is invalid. */
export function parseWildcard(pattern: string, claims: Claims): Wildcard | undefined {
  let segments: readonly (readonly Piece[])[]
  try {
    segments = pattern.split('*').map((segment) => piecesOf(segment, claims))
  } catch (error) {
    if (error instanceof URIError) return undefined
    throw error
  }
  return (text, vhost) => {
    const literals = segments.map((pieces) => pieces.map((piece) => (piece === VHOST ? vhost : piece)).join(''))
    return matches(literals, text)
  }
}

function piecesOf(segment: string, claims: Claims): readonly Piece[] {
  // Splitting by a group puts the variable names at the odd positions.
  return segment.split(/\{([^{}]+)\}/).map((piece, at) => {
    if (at % 2 === 0) return decodeURIComponent(piece.replaceAll('+', ' '))
    if (piece === 'vhost') return VHOST
    const claim = claims[piece]
    return typeof claim === 'string' ? claim : piece // RabbitMQ uses the name of a missing claim as its value.
  })
}

/** `literals` are the texts between the stars. Unlike a regular expression, this search never backtracks. */
function matches([first = '', ...rest]: readonly string[], text: string): boolean {
  const last = rest.pop()
  if (last === undefined) return text === first
  if (!text.startsWith(first)) return false
  let position = first.length
  for (const literal of rest) {
    const found = text.indexOf(literal, position)
    if (found < 0) return false
    position = found + literal.length
  }
  return text.length - last.length >= position && text.endsWith(last)
}
