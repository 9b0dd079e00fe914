/** Every command of `ctl`. */

import type { Program } from '../invocation/program.ts'
import { type CommandSpec, type Invocation, type PartialSpec, specsByName } from '../spec/command-spec.ts'
import { ACTION_SPECS } from './actions/action-specs.ts'
import { withDryRunOptions } from './actions/dry-run-spec.ts'
import { CLUSTER_SPECS } from './cluster-specs.ts'
import { DEFINITION_SPECS } from './definition-specs.ts'
import { HEALTH_SPECS } from './health-specs.ts'
import { INSIGHT_SPECS } from './insight-specs.ts'
import { LINK_SPECS, MIGRATE_SPEC } from './links/link-specs.ts'
import { LIST_SPECS } from './list-specs.ts'
import { MAINTENANCE_SPECS } from './maintenance-specs.ts'
import { NODE_SPECS } from './node-specs.ts'
import { BACKUP_SPECS } from './queues/backup-specs.ts'
import { CONNECTION_SPECS, MESSAGE_SPECS, QUEUE_SPECS } from './queues/queue-specs.ts'
import { QUORUM_SPECS } from './queues/quorum-specs.ts'
import { STREAM_SPECS } from './queues/stream-specs.ts'
import { DIAGNOSTIC_SPECS } from './runtime/diagnostic-specs.ts'
import { PLUGIN_SPECS } from './runtime/plugin-specs.ts'
import { SETTING_SPECS } from './runtime/setting-specs.ts'
import { PERMISSION_SPECS, USER_SPECS, VHOST_SPECS } from './user-specs.ts'

const HELP: PartialSpec = {
  name: 'help',
  section: 'Help',
  summary: 'Displays usage information for a command',
  usage: '[<command>]',
  arguments: [{ name: 'command', text: 'Name of a command', isOptional: true }],
  needs: 'nothing',
}

const AUTOCOMPLETE: PartialSpec = {
  name: 'autocomplete',
  section: 'Help',
  summary: 'Prints a shell completion script: source <(ctl autocomplete bash)',
  usage: 'bash | zsh | <prefix>',
  arguments: [{ name: 'shell', text: 'bash or zsh, or a command prefix to complete' }],
  needs: 'nothing',
}

const VERSION: PartialSpec = {
  name: 'version',
  section: 'Help',
  summary: 'Displays the version of ctl',
  needs: 'nothing',
}

export const HAND_WRITTEN_SPECS: readonly PartialSpec[] = [
  HELP,
  VERSION,
  AUTOCOMPLETE,
  ...NODE_SPECS,
  ...SETTING_SPECS,
  ...DIAGNOSTIC_SPECS,
  ...CLUSTER_SPECS,
  ...HEALTH_SPECS,
  ...USER_SPECS,
  ...PERMISSION_SPECS,
  ...VHOST_SPECS,
  ...LIST_SPECS,
  ...DEFINITION_SPECS,
  ...QUEUE_SPECS,
  ...QUORUM_SPECS,
  ...STREAM_SPECS,
  ...MESSAGE_SPECS,
  ...LINK_SPECS,
  MIGRATE_SPEC,
  ...INSIGHT_SPECS,
  ...CONNECTION_SPECS,
  ...MAINTENANCE_SPECS,
  ...BACKUP_SPECS,
]

/** An adapted command replaces the entry of its action. */
export const COMMANDS: ReadonlyMap<string, CommandSpec> = specsByName(
  [...ACTION_SPECS, ...HAND_WRITTEN_SPECS].map(withDryRunOptions),
)

/** rabbitmq-plugins has its own table, because names such as `list` and `set` would be ambiguous in ctl. */
export function commandsOf(program: Program): ReadonlyMap<string, CommandSpec> {
  return program === 'rabbitmq-plugins' ? PLUGIN_COMMANDS : COMMANDS
}

const PLUGIN_COMMANDS: ReadonlyMap<string, CommandSpec> = specsByName([HELP, VERSION, ...PLUGIN_SPECS])

const BY_ALIAS: ReadonlyMap<string, CommandSpec> = new Map(
  [...COMMANDS.values()].flatMap((spec) => (spec.aliases ?? []).map((alias) => [alias, spec] as const)),
)

export function findCommand(name: string, program: Program = 'ctl'): CommandSpec | undefined {
  return commandsOf(program).get(name) ?? (program === 'rabbitmq-plugins' ? undefined : BY_ALIAS.get(name))
}

const OF_THE_NODE = ['status', 'cluster_status', 'environment', 'list_connections', 'list_channels']
const OF_THE_CLUSTER = ['list_users', 'list_vhosts']
const OF_A_VHOST = [
  'list_queues',
  'list_exchanges',
  'list_bindings',
  'list_consumers',
  'list_permissions',
  'list_topic_permissions',
]

/** The commands that `report` runs, each with all its columns. */
export function reportParts(report: Invocation, vhosts: readonly string[]): readonly Invocation[] {
  const parts = (names: readonly string[], vhost = report.vhost): Invocation[] =>
    names.flatMap((name) => {
      const spec = COMMANDS.get(name)
      return spec === undefined ? [] : [part(report, spec, vhost)]
    })
  return [...parts(OF_THE_NODE), ...parts(OF_THE_CLUSTER), ...vhosts.flatMap((vhost) => parts(OF_A_VHOST, vhost))]
}

/** The banner is the heading of a part, so it is printed even with `--quiet`. */
function part(report: Invocation, spec: CommandSpec, vhost: string): Invocation {
  const columns = spec.result.kind === 'list' ? (spec.result.columns ?? []) : []
  return { ...report, spec, vhost, columns, arguments: [], options: {}, formatter: undefined, isQuiet: false }
}
