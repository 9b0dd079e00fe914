/** Shell completion: the candidates, and the scripts that ask for them. */
import { commandsOf, findCommand } from '../commands/command-table.ts'
import { type Program, programOf } from '../invocation/program.ts'
import { FORMATTERS } from '../output/list-writer.ts'
import type { CommandSpec } from '../spec/command-spec.ts'

/** The options of every command, and whether each takes a value. */
const GENERAL_OPTIONS: ReadonlyMap<string, boolean> = new Map([
  ['--node', true],
  ['-n', true],
  ['--timeout', true],
  ['-t', true],
  ['--vhost', true],
  ['-p', true],
  ['--formatter', true],
  ['--cookie-file', true],
  ['--erlang-cookie', true],
  ['--tls-cacertfile', true],
  ['--tls-certfile', true],
  ['--tls-keyfile', true],
  ['--longnames', false],
  ['--quiet', false],
  ['--silent', false],
  ['--no-table-headers', false],
  ['--help', false],
])

/**
 * `words` starts with the program, and ends with the word to complete. `localNodes` are the candidates for `--node`.
 */
export function completions(words: readonly string[], localNodes: readonly string[]): readonly string[] {
  const [name = 'ctl', ...rest] = words
  const link = programOf([name.replace(/.*\//, '')]).program
  const { program, argv: given } = link === 'ctl' ? programOf(rest) : { program: link, argv: rest }
  const begun = given.at(-1) ?? ''
  const before = given.slice(0, -1)
  const candidates = candidatesAfter(before, begun, program, localNodes)
  return [...new Set(candidates)].filter((word) => word.startsWith(begun)).sort()
}

function candidatesAfter(
  before: readonly string[],
  begun: string,
  program: Program,
  localNodes: readonly string[],
): readonly string[] {
  const last = before.at(-1) ?? ''
  if (last === '-n' || last === '--node') return localNodes
  if (last === '--formatter') return FORMATTERS
  if (GENERAL_OPTIONS.get(last) === true) return [] // The value is free text.
  const spec = commandIn(before, program)
  if (begun.startsWith('-')) return [...GENERAL_OPTIONS.keys(), ...optionsOf(spec)].filter((name) => name.length > 2)
  if (spec === undefined || spec.name === 'help') return [...commandsOf(program).keys()]
  return spec.result.kind === 'list' ? (spec.result.columns ?? []) : []
}

/** The first word that is neither an option nor the value of one. */
function commandIn(before: readonly string[], program: Program): CommandSpec | undefined {
  const at = before.findIndex((word, i) => !word.startsWith('-') && GENERAL_OPTIONS.get(before[i - 1] ?? '') !== true)
  return at < 0 ? undefined : findCommand(before[at] ?? '', program)
}

function optionsOf(spec: CommandSpec | undefined): readonly string[] {
  return (spec?.options ?? []).flatMap(({ flags }) => flags.match(/--[\w-]+/g) ?? [])
}

const PROGRAMS =
  'ctl rabbitmqctl rabbitmq-diagnostics rabbitmq-queues rabbitmq-streams rabbitmq-plugins rabbitmq-upgrade'

const BASH = `_warren_ctl() {
  local IFS=$'\\n'
  COMPREPLY=($("\${COMP_WORDS[0]}" --auto-complete "\${COMP_WORDS[@]:0:COMP_CWORD+1}" 2>/dev/null))
}
complete -o default -F _warren_ctl ${PROGRAMS}
`

const ZSH = `_warren_ctl() {
  local -a found
  found=("\${(@f)$("\${words[1]}" --auto-complete "\${(@)words[1,CURRENT]}" 2>/dev/null)}")
  if (( \${#found[1]} )); then compadd -- "\${found[@]}"; else _files; fi
}
(( \${+functions[compdef]} )) || { autoload -Uz compinit && compinit }
compdef _warren_ctl ${PROGRAMS}
`

/** For `source <(ctl autocomplete bash)`. The scripts call ctl for the candidates, so they never become outdated. */
export const SHELL_SCRIPTS: ReadonlyMap<string, string> = new Map([
  ['bash', BASH],
  ['zsh', ZSH],
])
