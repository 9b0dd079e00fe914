/** Headings and sections of long output. Headings are bold on a terminal. */
export interface TextStyle {
  readonly isTerminal: boolean
}

export function heading(text: string, style: TextStyle): string {
  return style.isTerminal ? `\u001b[1m${text}\u001b[0m` : text
}

/** Sections with a blank line between heading and body, and between sections. */
export function sections(parts: readonly (readonly [string, readonly string[]])[], style: TextStyle): string {
  return parts
    .map(([name, lines]) => `${heading(name, style)}\n\n${lines.map((line) => `${line}\n`).join('')}`)
    .join('\n')
}
