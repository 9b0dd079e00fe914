/** Makes user-supplied text safe to display by replacing invisible and bidirectional control characters with marks. */

interface TextPart {
  readonly kind: 'text' | 'mark'
  readonly text: string
}

/** Control characters, and those that change direction or have no width. */
const HIDDEN = /[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g
/** Allows a line break after a separator, except within an IP address or an arrow, and between camel case words. */
const BREAK = /(?<=[./_:@-])(?=[^./_:@>\d-])|(?<=[a-z]{3})(?=[A-Z][a-z]{2})/

export function visibleParts(text: string): readonly TextPart[] {
  const parts: TextPart[] = []
  let from = 0
  for (const match of text.matchAll(HIDDEN)) {
    if (match.index > from) parts.push({ kind: 'text', text: text.slice(from, match.index) })
    parts.push({ kind: 'mark', text: codeOf(match[0]) })
    from = match.index + match[0].length
  }
  if (from < text.length) parts.push({ kind: 'text', text: text.slice(from) })
  return parts
}

/** The plain-text form, for titles and confirmations. */
export function visibleText(text: string): string {
  return text.replace(HIDDEN, (character) => `[${codeOf(character)}]`)
}

/** Splits text at its line break opportunities. */
export function breakable(text: string): readonly string[] {
  return text.split(BREAK)
}

function codeOf(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`
}
