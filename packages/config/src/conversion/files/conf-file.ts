/** Converts a file in the format of `rabbitmq.conf`. Comments and line numbers stay. */
import { isAbsolute } from 'node:path'
import { parseConfigText, showConfigValue } from '../../file/config-text.ts'
import type { Conversion } from '../rules/conversion.ts'

interface ConvertedConf {
  readonly text: string
  /** The converted patterns of the `include` lines. */
  readonly includes: readonly string[]
}

/** A line with a syntax error stays, and the check of the result reports it. */
export function convertConfFile(name: string, text: string, conversion: Conversion): ConvertedConf {
  const lines = text.split(/\r\n|\n|\r/)
  const includes: string[] = []
  for (const statement of parseConfigText(text).statements) {
    const { line } = statement
    const isInclude = 'include' in statement
    const [key, value] = isInclude ? ['include', statement.include] : [statement.key, statement.value]
    const edit =
      isInclude && !isAbsolute(value) ? undefined : conversion.decide({ key, value, place: `${name} line ${line}` })
    const converted = edit?.kind === 'replace' ? replaced(value, edit) : value
    if (isInclude) includes.push(converted)
    if (edit === undefined) continue

    if (!isInclude) lines.fill('', line, statement.lastLine ?? line)
    // The old value is not kept in the comment, because it may be a secret.
    if (edit.kind === 'remove') lines[line - 1] = `# ${key} was removed: ${edit.reason}.`
    else lines[line - 1] = isInclude ? `include ${converted}` : `${key} = ${showConfigValue(converted)}`
  }
  return { text: lines.join('\n'), includes }
}

/** Brackets belong to an IPv6 address, and the new one needs none. */
function replaced(value: string, { from, to }: { readonly from: string; readonly to: string }): string {
  return value.replace(value.startsWith(`[${from}]`) ? `[${from}]` : from, () => to)
}
