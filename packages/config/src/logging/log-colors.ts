/** The colours of the console log. */
import { family, optional, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, text } from '../values/setting-type.ts'
import type { LogLevel } from './log-style.ts'

/** The escape sequence that precedes a line of each level. */
export type LogColors = Readonly<Record<Exclude<LogLevel, 'silent'>, string>>

const ESCAPE = '\u001b'
const [GREY, YELLOW, RED] = [`${ESCAPE}[90m`, `${ESCAPE}[33m`, `${ESCAPE}[31m`]

export const COLOR_SETTINGS = {
  usesLogColors: optional({
    key: 'log.console.use_colors',
    type: BOOLEAN,
    defaultText: 'false, unless a colour is set',
    text: 'Whether the text lines of the console log have the colour of their level.',
  }),
  logColors: family({
    key: 'log.console.color_esc_seqs',
    memberName: 'level',
    type: text('an escape sequence', '\\033[32m'),
    defaultText: 'grey for debug, yellow for warning and red for error',
    text: 'The colour of a level.',
  }),
}

export function colorsOf({ usesLogColors, logColors }: ValuesOf<typeof COLOR_SETTINGS>): LogColors | undefined {
  if (!(usesLogColors ?? logColors !== undefined)) return undefined
  const given = (level: string): string | undefined => logColors?.get(level)?.replace(/\\(?:033|e)/g, ESCAPE)
  return {
    debug: given('debug') ?? GREY,
    info: given('info') ?? '',
    warn: given('warning') ?? YELLOW,
    error: given('error') ?? RED,
  }
}
