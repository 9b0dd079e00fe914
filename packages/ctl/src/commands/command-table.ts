/** Every command of `ctl`. */

import type { Program } from '../invocation/program.ts'
import { type CommandDeclaration, type CommandSpec, specsByName } from '../spec/command-spec.ts'
import { CLUSTER_SPECS } from './cluster-specs.ts'
import { DEFINITION_SPECS } from './definitions/definition-specs.ts'
import { PARAMETER_SPECS } from './definitions/parameter-specs.ts'
import { HEALTH_SPECS } from './health-specs.ts'
import { CLUSTER_INSIGHT_SPECS } from './insight/cluster-insight-specs.ts'
import { FINDING_SPECS } from './insight/finding-specs.ts'
import { PREVIEW_SPECS } from './insight/preview-specs.ts'
import { FEDERATION_SPECS } from './links/federation-specs.ts'
import { MIGRATE_SPEC } from './links/migrate-spec.ts'
import { SHOVEL_SPECS } from './links/shovel-specs.ts'
import { LIST_SPECS } from './list-specs.ts'
import { MAINTENANCE_SPECS } from './maintenance-specs.ts'
import { MESSAGE_SPECS } from './messages/message-specs.ts'
import { MOVE_SPECS } from './messages/move-specs.ts'
import { NODE_SPECS } from './node-specs.ts'
import { POLICY_SPECS } from './policy-specs.ts'
import { CONNECTION_SPECS, QUEUE_SPECS } from './queue-specs.ts'
import { CHANGE_SPECS } from './queues/change-specs.ts'
import { QUORUM_SPECS } from './queues/quorum-specs.ts'
import { LOG_SPECS } from './runtime/log-specs.ts'
import { MACHINE_SPECS } from './runtime/machine-specs.ts'
import { PLUGIN_SPECS } from './runtime/plugin-specs.ts'
import { PROCESS_SPECS } from './runtime/process-specs.ts'
import { SETTING_SPECS } from './runtime/setting-specs.ts'
import { PERMISSION_SPECS, USER_SPECS, VHOST_SPECS } from './user-specs.ts'

const HELP: CommandDeclaration = {
  name: 'help',
  section: 'Help',
  summary: 'Displays usage information for a command',
  usage: '[<command>]',
  arguments: [{ name: 'command', text: 'Name of a command', isOptional: true }],
  needs: 'nothing',
}

const AUTOCOMPLETE: CommandDeclaration = {
  name: 'autocomplete',
  section: 'Help',
  summary: 'Prints a shell completion script: source <(ctl autocomplete bash)',
  usage: 'bash | zsh | <prefix>',
  arguments: [{ name: 'shell', text: 'bash or zsh, or a command prefix to complete' }],
  needs: 'nothing',
}

const VERSION: CommandDeclaration = {
  name: 'version',
  section: 'Help',
  summary: 'Displays the version of ctl',
  needs: 'nothing',
}

export const COMMANDS: ReadonlyMap<string, CommandSpec> = specsByName([
  HELP,
  VERSION,
  AUTOCOMPLETE,
  ...NODE_SPECS,
  ...SETTING_SPECS,
  ...LOG_SPECS,
  ...MACHINE_SPECS,
  ...PROCESS_SPECS,
  ...CLUSTER_SPECS,
  ...HEALTH_SPECS,
  ...USER_SPECS,
  ...PERMISSION_SPECS,
  ...VHOST_SPECS,
  ...LIST_SPECS,
  ...POLICY_SPECS,
  ...DEFINITION_SPECS,
  ...PARAMETER_SPECS,
  ...QUEUE_SPECS,
  ...CHANGE_SPECS,
  ...QUORUM_SPECS,
  ...MESSAGE_SPECS,
  ...MOVE_SPECS,
  ...SHOVEL_SPECS,
  ...FEDERATION_SPECS,
  MIGRATE_SPEC,
  ...CLUSTER_INSIGHT_SPECS,
  ...FINDING_SPECS,
  ...PREVIEW_SPECS,
  ...CONNECTION_SPECS,
  ...MAINTENANCE_SPECS,
])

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
