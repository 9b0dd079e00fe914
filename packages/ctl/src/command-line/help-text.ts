/** Usage texts, in the layout of RabbitMQ's. */

import { commandsOf } from '../commands/command-table.ts'
import type { Program } from '../invocation/program.ts'
import { heading, type TextStyle } from '../output/heading.ts'
import type { CommandSpec } from '../spec/command-spec.ts'
import { HELP_SECTIONS } from '../spec/command-spec.ts'

const GENERAL_USAGE = '[--node <node>] [--timeout <timeout>] [--longnames] [--quiet] <command> [<command options>]'

const GENERAL_OPTIONS = `The following options are accepted by most or all commands.

short            | long          | description
-----------------|---------------|--------------------------------
-?               | --help        | displays command help
-n <node>        | --node <node> | connect to node <node>: name, name@host or name@host:port
-l               | --longnames   | use long host names
-t               | --timeout <n> | for commands that support it, operation timeout in seconds
-q               | --quiet       | suppress informational messages
-s               | --silent      | suppress informational messages
                                 | and table header row
-p               | --vhost       | for commands that are scoped to a virtual host,
                 |               | virtual host to use
                 | --formatter   | alternative result formatter to use
                                 | if supported: json, json_stream, pretty_table, table, csv, erlang
                 | --cookie-file | file with the Erlang cookie;
                                 | default: .erlang.cookie in the home directory
                 | --tls-cacertfile, --tls-certfile, --tls-keyfile
                                 | for nodes with certificates: CA certificates, client
                                 | certificate and key; default: the files of the node,
                                 | when it runs on this machine
                 | --no-tls-hostname-check
                                 | skip hostname verification
`

export function generalHelp(style: TextStyle, program: Program = 'ctl'): string {
  const commands = commandsOf(program)
  const width = Math.max(...[...commands.keys()].map((name) => name.length))
  const parts = HELP_SECTIONS.flatMap((section) => {
    const specs = [...commands.values()].filter((spec) => spec.section === section)
    if (specs.length === 0) return []
    const lines = specs
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((spec) => `   ${spec.name.padEnd(width)}  ${spec.summary}\n`)
    return `${heading(section, style)}:\n\n${lines.join('')}`
  })
  return `
${heading('Usage', style)}

${program} ${GENERAL_USAGE}

Available commands:

${parts.join('\n')}
Use '${program} help <command>' to learn more about a specific command
`
}

export function commandHelp(spec: CommandSpec, style: TextStyle, program: Program = 'ctl'): string {
  const parts = [
    ...spec.arguments.map(({ name, text }) => `<${name}>\n\t${text}\n`),
    ...spec.options.map(({ flags, text }) => `${flags}\n\t${text}\n`),
  ]
  const details = parts.length === 0 ? '' : `\n\n${heading('Arguments and Options', style)}\n\n${parts.join('\n')}`
  return `
${heading('Usage', style)}

${usageLine(spec, program)}

${spec.summary.replace(/\.$/, '')}.${spec.aliases === undefined ? '' : ` Aliases: ${spec.aliases.join(', ')}.`}
${details}

${heading('General Options', style)}

${GENERAL_OPTIONS}`
}

function usageLine(spec: CommandSpec, program: Program): string {
  return `${program} [--node <node>] [--longnames] [--quiet] ${spec.name} ${spec.usage}`.trimEnd()
}

/** The text that follows a usage error. */
export function usageTail(
  argv: readonly string[],
  spec: CommandSpec | undefined,
  style: TextStyle,
  program: Program = 'ctl',
): string {
  const usage = spec === undefined ? `${program} ${GENERAL_USAGE}` : usageLine(spec, program)
  const given = spec?.name === 'eval' ? 'eval ...' : argv.join(' ') // An expression can contain a password.
  return `Arguments given:\n\t${given}\n\n${heading('Usage', style)}\n\n${usage}\n`
}
