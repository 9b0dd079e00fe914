/** The declaration of a command: its arguments, options, banner and result format. */

import type { Json } from '@warren/rpc/client'
import type { TlsOptions } from '../invocation/tls.ts'
import type { CellKind } from '../output/cell.ts'
import type { TextStyle } from '../output/heading.ts'
import type { Formatter } from '../output/list-writer.ts'
import { EXIT_BAD_DATA } from './exit-code.ts'

export const MONITORING = 'Monitoring, observability and health checks'
export const HELP_SECTIONS = [
  'Help',
  'Nodes',
  'Cluster',
  'Standby site',
  'Users',
  'Access Control',
  MONITORING,
  'Policies',
  'Virtual hosts',
  'Configuration and Environment',
  'Operations',
  'Queues',
  'Streams',
  'MQTT',
  'Maintenance',
  'Feature flags',
  'Plugins',
] as const
export type HelpSection = (typeof HELP_SECTIONS)[number]

export interface ArgumentSpec {
  readonly name: string
  readonly text: string
  readonly isOptional?: true
  /** Only the last argument may be variadic. */
  readonly isVariadic?: true
  /** A name without a host is completed with this machine's, as for `-n`. The banner shows the name as typed. */
  readonly isNode?: true
}

export interface OptionSpec {
  /** `-e, --if-empty`, `--limit <limit>` */
  readonly flags: string
  readonly text: string
  /** With this flag, the command of an action is sent under this name. */
  readonly sentAs?: string
  /** Refuses anything but a whole number of 0 or more. */
  readonly isNumber?: true
  /** Refuses anything but a whole number, which may be negative. */
  readonly isInteger?: true
}

export interface ShowContext {
  readonly invocation: Invocation
  readonly style: TextStyle
}

export type Result =
  /** Rows. The user may choose from `columns`; without them, only `preset` is shown. */
  | {
      readonly kind: 'list'
      readonly columns?: readonly string[]
      readonly preset: readonly string[]
      readonly kinds?: Readonly<Record<string, CellKind>>
      /** The released name of each renamed column, or field within a cell. */
      readonly formerNames?: Readonly<Record<string, string>>
      /** As in RabbitMQ, its table has no header row. */
      readonly isHeaderless?: true
      /** Its table has a header row even without rows, unless the output is quiet. */
      readonly hasHeaderIfEmpty?: true
    }
  /** No output, or one text made from the value. `--quiet` suppresses the text if `isAdvice` is set. */
  | {
      readonly kind: 'done'
      readonly text?: (value: Json | undefined, context: ShowContext) => string
      readonly isAdvice?: true
      /** The value for JSON output, if it differs from the text. */
      readonly json?: (value: Json | undefined) => Json
    }
  /** One object. `term` is for `--formatter erlang`. */
  | {
      readonly kind: 'facts'
      readonly text: (value: Json, context: ShowContext) => string
      readonly term?: (value: Json) => string
    }

export interface CommandSpec {
  readonly name: string
  /** Other accepted names; only the help of the command itself lists them. */
  readonly aliases?: readonly string[]
  /** The command name that is sent to the node, if it differs from `name`. */
  readonly requestName?: (invocation: Invocation) => string
  /**
   * An option whose value is also sent as a last argument, so that a node which does not know the option refuses the
   * command. Unlike with `requestName`, that node's audit log still recognises the command, and omits its secrets.
   */
  readonly repeatsOption?: string
  /** The command takes `--dry-run` and `--confirmation` (`dry-run-spec.ts`). */
  readonly hasDryRun?: true
  readonly section: HelpSection
  readonly summary: string
  /** Options and arguments as in RabbitMQ's usage lines, without the general options before the command. */
  readonly usage: string
  readonly arguments: readonly ArgumentSpec[]
  readonly options: readonly OptionSpec[]
  /**
   * With `app`, the banner is printed only after the node has confirmed the state of its application, as in RabbitMQ.
   */
  readonly needs: 'app' | 'node' | 'nothing'
  /** Without `--vhost`, the request names no vhost instead of the default one. */
  readonly coversAllVhosts?: true
  /** Default: one hour. */
  readonly timeoutSeconds?: number
  /** Whether the command can work on the data directory of a node whose process is down (`stopped-node.ts`). */
  readonly whileDown?: (invocation: Invocation) => boolean
  /** The node enforces the timeout, and reports it with its own text. */
  readonly keepsOwnTimeout?: true
  /** One line, or any number of lines. */
  readonly banner?: (invocation: Invocation) => string | readonly string[]
  /** What a forced command puts at risk. Each text is a warning on standard error, after the command has succeeded. */
  readonly risks?: (invocation: Invocation) => readonly string[]
  /** Validates the arguments and options together. */
  readonly check?: (invocation: Invocation, hostName: string) => UsageError | undefined
  /** Reads an omitted last argument from standard input. `what` is its label; the default is "Password". */
  readonly asksPassword?: { readonly missingExitCode: number; readonly what?: string }
  /** With `--formatter json`, errors are printed as JSON too. */
  readonly hasJsonErrors?: true
  /** A command of rabbitmq-plugins, which `run-plugins.ts` executes. */
  readonly isPlugin?: true
  readonly result: Result
  /** The exit code for a value that reports a problem. Default: 0. */
  readonly exitCodeOf?: (value: Json | undefined, invocation: Invocation) => number
}

const DEFAULTS = { arguments: [], options: [], needs: 'app', result: { kind: 'done' } } as const

/**
 * By default a command takes no arguments or options, needs the running application and prints no result. The default
 * usage line lists the arguments.
 */
export type PartialSpec = Omit<CommandSpec, keyof typeof DEFAULTS | 'usage'> & Partial<CommandSpec>

export type SectionEntry = Omit<PartialSpec, 'section'> & Partial<CommandSpec>

/** Declares commands that are in the given help section unless they name another. */
export function inSection(section: HelpSection, declarations: readonly SectionEntry[]): readonly PartialSpec[] {
  return declarations.map((declaration) => ({ section, ...declaration }))
}

export function specsByName(declarations: readonly PartialSpec[]): ReadonlyMap<string, CommandSpec> {
  return new Map(
    declarations.map((declaration) => {
      const words = declaration.arguments?.map(({ name, isOptional }) => (isOptional ? `[<${name}>]` : `<${name}>`))
      return [declaration.name, { ...DEFAULTS, usage: words?.join(' ') ?? '', ...declaration }]
    }),
  )
}

export interface UsageError {
  readonly exitCode: number
  readonly text: string
}

export interface Invocation {
  readonly spec: CommandSpec
  /** The original command line, for usage errors. */
  readonly argv: readonly string[]
  /** The complete node name, without a port. */
  readonly node: string
  /** The name for `findNode`, which may end in `:port`. */
  readonly target: string
  /** The name as given, perhaps without a host. Undefined for the default node. */
  readonly givenNode: string | undefined
  readonly hasLongNames: boolean
  readonly vhost: string
  /** `--vhost` was given, so `vhost` is not just the default. */
  readonly hasVhost?: boolean
  readonly formatter: Formatter | undefined
  readonly isQuiet: boolean
  readonly hasHeader: boolean
  readonly timeoutSeconds: number | undefined
  readonly cookie: string | undefined
  readonly cookieFile: string | undefined
  /** As given; `findTls` completes them. */
  readonly tls: TlsOptions
  readonly arguments: readonly string[]
  readonly columns: readonly string[]
  /** The command's own options by long name. */
  readonly options: Readonly<Record<string, string | number | boolean>>
}

export function badArgument(text: string): UsageError {
  return { exitCode: EXIT_BAD_DATA, text: `Bad argument: ${text}` }
}

export function quoted(text: string): string {
  return `"${text}"`
}
