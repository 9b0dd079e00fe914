import { disabledFlagOfArgument } from '../arguments/setting-table.ts'
import type { Command } from '../schema/command.ts'
import { disabledFlagOfFields } from '../upgrades/flag-table.ts'

/** Returns a flag that `command` needs and that is not enabled, if there is one. */
export function disabledFlagOf(command: Command, enabled: ReadonlySet<string>): string | undefined {
  const inner = command.kind === 'mergeDefinition' ? command.command : command
  const declared = inner.kind === 'declareQueue' || inner.kind === 'changeQueue' ? inner.arguments : []
  for (const { name } of declared) {
    const flag = disabledFlagOfArgument(name, enabled)
    if (flag !== undefined) return flag.name
  }
  return disabledFlagOfFields(command, enabled)
}
