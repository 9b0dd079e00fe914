/** Parses the command line with commander, and reports mistakes with RabbitMQ's texts. */

import { fail, ok, type Result, withoutPort } from '@warren/kernel'
import { Argument, Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { specFor } from '../commands/actions/dry-run-spec.ts'
import { commandsOf, findCommand } from '../commands/command-table.ts'
import { completeNodeName } from '../invocation/node-name.ts'
import type { Program } from '../invocation/program.ts'
import { FORMATTERS, type Formatter } from '../output/list-writer.ts'
import type { CommandSpec, Invocation } from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_USAGE } from '../spec/exit-code.ts'
import { SHELL_SCRIPTS } from './completions.ts'

export type Parsed =
  | { readonly kind: 'command'; readonly invocation: Invocation }
  /** Without `spec`, the help lists all commands. */
  | { readonly kind: 'help'; readonly spec?: CommandSpec }
  | { readonly kind: 'version' }
  /** The text is printed unchanged. */
  | { readonly kind: 'script'; readonly text: string }

export type Misuse =
  | { readonly kind: 'noCommand' }
  | { readonly kind: 'unknownCommand'; readonly command: string; readonly nearest: string | undefined }
  | {
      readonly kind: 'invalid'
      readonly exitCode: number
      readonly text: string
      readonly spec: CommandSpec | undefined
    }
  /** The text is printed without a usage line. */
  | { readonly kind: 'plain'; readonly exitCode: number; readonly text: string }

export interface Dependencies {
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly hostName: string
  /** Default: `ctl`. */
  readonly program?: Program
  readonly service?: { readonly nodeName: string; readonly usesLongNames: boolean } | undefined
}

const DEFAULT_VHOST = '/'
/** These variables name the node when `-n` is not given. */
const NODE_VARIABLES = ['WARREN_NAME', 'RABBITMQ_NODENAME']

type GlobalOptions = {
  node?: string
  longnames?: true
  timeout?: number
  quiet?: true
  silent?: true
  vhost?: string
  formatter?: Formatter
  tableHeaders: boolean
  erlangCookie?: string
  cookieFile?: string
  tlsCacertfile?: string
  tlsCertfile?: string
  tlsKeyfile?: string
  tlsHostnameCheck: boolean
}

export function parseCommandLine(argv: readonly string[], dependencies: Dependencies): Result<Parsed, Misuse> {
  const { program: name } = dependencies
  const asked = askedForHelp(argv, name)
  if (asked !== undefined) return asked
  const found: { spec?: CommandSpec; arguments: readonly string[]; options: Record<string, unknown> } = {
    arguments: [],
    options: {},
  }
  const program = globalOptions(argv)
  for (const spec of commandsOf(name ?? 'ctl').values()) {
    addCommand(program, spec, argv, (given, options) => {
      found.spec = spec
      found.arguments = given
      found.options = options
    })
  }
  try {
    program.parse(withSwitchesAfterCommand(argv, name), { from: 'user' })
  } catch (error) {
    if (error instanceof OptionConflict) {
      return fail({ kind: 'invalid', exitCode: EXIT_USAGE, text: error.message, spec: namedCommand(argv, name) })
    }
    if (error instanceof CommanderError) return fail(misuse(error, argv, name))
    throw error
  }
  if (found.spec === undefined) return fail({ kind: 'noCommand' })
  if (found.spec.name === 'version') return ok({ kind: 'version' })
  if (found.spec.name === 'autocomplete')
    return ok({ kind: 'script', text: completing(found.arguments[0] ?? '', name) })
  if (found.spec.name === 'help') return helpOn(found.arguments[0], name)
  return toInvocation(found.spec, { argv, dependencies, globals: program.opts<GlobalOptions>(), ...found })
}

/** Dockerfiles often have `rabbitmq-plugins --offline enable`, but commander knows a command's switches only after it. */
function withSwitchesAfterCommand(argv: readonly string[], program?: Program): string[] {
  const at = argv.findIndex((word) => findCommand(word, program) !== undefined)
  const command = argv[at]
  if (command === undefined) return [...argv]

  const isSwitch = (word: string) => findCommand(command, program)?.options.some(({ flags }) => flags === word)
  const before = argv.slice(0, at)
  return [...before.filter((word) => !isSwitch(word)), command, ...before.filter(isSwitch), ...argv.slice(at + 1)]
}

/** `--help` is honoured in any position, even if arguments are missing. */
function askedForHelp(argv: readonly string[], program?: Program): Result<Parsed, Misuse> | undefined {
  const end = argv.indexOf('--')
  const words = end < 0 ? argv : argv.slice(0, end)
  if (words.length === 1 && words[0] === '--version') return ok({ kind: 'version' })
  if (!words.includes('--help') && !words.includes('-?')) return undefined
  const spec = namedCommand(words, program)
  return ok(spec === undefined ? { kind: 'help' } : { kind: 'help', spec })
}

function helpOn(name: string | undefined, program?: Program): Result<Parsed, Misuse> {
  if (name === undefined) return ok({ kind: 'help' })
  const spec = findCommand(name, program)
  if (spec !== undefined) return ok({ kind: 'help', spec })
  return fail({ kind: 'plain', exitCode: EXIT_USAGE, text: `Error:\n\nCommand '${name}' not found.` })
}

/** Returns the completion script of a shell, or else the commands with that prefix, as RabbitMQ does. */
function completing(word: string, program?: Program): string {
  const names = [...commandsOf(program ?? 'ctl').keys()].filter((name) => name.startsWith(word)).sort()
  return SHELL_SCRIPTS.get(word) ?? names.map((name) => `${name}\n`).join('')
}

function globalOptions(argv: readonly string[]): Command {
  return new Command('ctl')
    .helpOption(false)
    .helpCommand(false)
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({ writeOut: () => undefined, writeErr: () => undefined })
    .option('-n, --node <node>', 'connect to node <node>')
    .option('-l, --longnames', 'use long host names')
    .addOption(new Option('-t, --timeout <seconds>', 'operation timeout in seconds').argParser(wholeNumber))
    .option('-q, --quiet', 'suppress informational messages')
    .option('-s, --silent', 'suppress informational messages and table header row')
    .addOption(new Option('-p, --vhost <vhost>', 'virtual host').argParser(singleValue('vhost', argv, String)))
    .addOption(new Option('--formatter <name>', 'result formatter').argParser(formatter))
    .option('--no-table-headers', 'no table header row')
    .option('--erlang-cookie <cookie>', 'the Erlang cookie')
    .option('--cookie-file <file>', 'file with the Erlang cookie')
    .option('--tls-cacertfile <file>', 'CA certificates to trust')
    .option('--tls-certfile <file>', 'client certificate')
    .option('--tls-keyfile <file>', 'private key of the certificate')
    .option('--no-tls-hostname-check', 'skip hostname verification')
    .option('--allow-unencrypted', 'accepted for compatibility; has no effect')
    .option('--print-stacktrace', 'accepted for compatibility; has no effect')
    .option('--script-name <name>', 'accepted for compatibility; has no effect')
}

function addCommand(
  program: Command,
  spec: CommandSpec,
  argv: readonly string[],
  take: (given: readonly string[], options: Record<string, unknown>) => void,
): void {
  const command = program
    .command(spec.name)
    .aliases(spec.aliases ?? [])
    .helpOption(false)
    .allowExcessArguments(false)
  for (const { name, text, isOptional, isVariadic } of spec.arguments) {
    const dots = isVariadic === true ? '...' : ''
    command.addArgument(new Argument(isOptional === true ? `[${name}${dots}]` : `<${name}${dots}>`, text))
  }
  const attributes = new Map<string, string>()
  for (const { flags, text, isNumber, isInteger } of spec.options) {
    const option = new Option(flags, text)
    const parse = isNumber === true ? wholeNumber : isInteger === true ? integer : String
    if (option.required) option.argParser(singleValue<string | number>(option.name(), argv, parse))
    attributes.set(option.attributeName(), option.name())
    command.addOption(option)
  }
  command.action(() => {
    const given = command.opts<Record<string, unknown>>()
    const options = Object.entries(given).map(([attribute, value]) => [attributes.get(attribute) ?? attribute, value])
    take(command.args, Object.fromEntries(options))
  })
}

function toInvocation(
  spec: CommandSpec,
  found: {
    readonly argv: readonly string[]
    readonly dependencies: Dependencies
    readonly globals: GlobalOptions
    readonly arguments: readonly string[]
    readonly options: Record<string, unknown>
  },
): Result<Parsed, Misuse> {
  const { argv, dependencies, globals } = found
  const given = globals.node ?? NODE_VARIABLES.map((name) => dependencies.environment[name]).find(Boolean)
  const hasLongNames =
    globals.longnames === true ||
    dependencies.service?.usesLongNames === true ||
    /^(?:1|yes|true)$/i.test(dependencies.environment['RABBITMQ_USE_LONGNAME']?.trim() ?? '')
  const target = completeNodeName(
    given ?? dependencies.service?.nodeName ?? 'rabbit',
    dependencies.hostName,
    hasLongNames,
  )
  if (!target.ok) return fail({ kind: 'plain', exitCode: EXIT_BAD_DATA, text: target.error })
  const lists = spec.result.kind === 'list' ? spec.result : undefined
  const columnsAt = lists?.columns === undefined ? found.arguments.length : spec.arguments.length - 1
  const named = found.arguments.slice(columnsAt).flatMap((word) => word.split(/[,\s]+/).filter((name) => name !== ''))
  const columns = [...new Set(named)] // A repeated column is shown once, in its first position.
  const unknown = columns.filter((column) => lists?.columns?.includes(column) === false)
  const invalid = (exitCode: number, text: string) => fail<Misuse>({ kind: 'invalid', exitCode, text, spec })
  if (unknown.length > 0) return invalid(EXIT_USAGE, `Info key(s) ${unknown.join(',')} are not supported`)
  const invocation: Invocation = {
    spec: specFor(spec, found.options as Invocation['options']),
    argv,
    node: withoutPort(target.value),
    target: target.value,
    givenNode: given,
    hasLongNames,
    vhost: globals.vhost ?? DEFAULT_VHOST,
    hasVhost: globals.vhost !== undefined,
    formatter: globals.formatter,
    isQuiet: globals.quiet === true || globals.silent === true,
    hasHeader: globals.tableHeaders && globals.silent !== true,
    timeoutSeconds: globals.timeout,
    cookie: globals.erlangCookie,
    cookieFile: globals.cookieFile,
    tls: {
      caCertFile: globals.tlsCacertfile,
      certFile: globals.tlsCertfile,
      keyFile: globals.tlsKeyfile,
      checksHost: globals.tlsHostnameCheck,
    },
    arguments: found.arguments.slice(0, columnsAt),
    columns,
    options: found.options as Invocation['options'], // commander returns strings, flags and parsed numbers.
  }
  const refusal = spec.check?.(invocation, dependencies.hostName)
  return refusal === undefined ? ok({ kind: 'command', invocation }) : invalid(refusal.exitCode, refusal.text)
}

function misuse(error: CommanderError, argv: readonly string[], program?: Program): Misuse {
  const spec = namedCommand(argv, program)
  const invalid = (text: string): Misuse => ({ kind: 'invalid', exitCode: EXIT_USAGE, text, spec })
  const { subject, value, nearest } = detailsInCommanderText(error)
  switch (error.code) {
    case 'commander.missingArgument':
      return invalid('not enough arguments.')
    case 'commander.excessArguments':
      return invalid('too many arguments.')
    case 'commander.unknownOption':
    case 'commander.optionMissingArgument':
    case 'commander.invalidArgument':
      return invalid(`Invalid options for this command:\n${subject.split(/[ ,]/)[0]} : ${value}`)
    case 'commander.unknownCommand':
      return { kind: 'unknownCommand', command: subject, nearest }
    default:
      return { kind: 'noCommand' }
  }
}

/** Commander names the option or command, its value and a suggestion only in the text of its error. */
function detailsInCommanderText({ message }: CommanderError): {
  subject: string
  value: string
  nearest: string | undefined
} {
  const [, subject = '', value = ''] = /'([^']*)'(?: argument '([^']*)')?/.exec(message) ?? []
  return { subject, value, nearest: /Did you mean (?:one of )?(\w+)/.exec(message)?.[1] }
}

/** The command that the words name, for its usage line. */
function namedCommand(words: readonly string[], program?: Program): CommandSpec | undefined {
  for (const word of words) {
    const spec = findCommand(word, program)
    if (spec !== undefined && spec.name !== 'help') return spec
  }
  return undefined
}

class OptionConflict extends Error {}

/**
 * Commander silently keeps the last value of a repeated option, and takes the next option as the value of an option that
 * has none. Either would drop a filter or `--dry-run` from a destructive command, so both are refused.
 */
function singleValue<Value>(
  name: string,
  argv: readonly string[],
  parse: (text: string) => Value,
): (text: string, previous: Value | undefined) => Value {
  return (text, previous) => {
    if (/^--[a-z]/.test(text) && argv.includes(text)) {
      throw new OptionConflict(`--${name} requires a value. If '${text}' is the value, write --${name}=${text}`)
    }
    const value = parse(text)
    if (previous === undefined || previous === value) return value
    throw new OptionConflict(`--${name} is specified more than once, with different values`)
  }
}

function wholeNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('')
  return Number(text)
}

function integer(text: string): number {
  if (!/^-?\d{1,15}$/.test(text)) throw new InvalidArgumentError('')
  return Number(text)
}

function formatter(text: string): Formatter {
  const known = FORMATTERS.find((name) => name === text)
  if (known === undefined) throw new InvalidArgumentError('')
  return known
}
