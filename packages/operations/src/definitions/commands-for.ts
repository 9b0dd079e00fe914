/** Turns one object of a definitions file into the commands that the corresponding single request would propose. */

import { fail, ok, type Result } from '@warren/kernel'
import type { Command } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import type { JsonObject } from '../registry/fields.ts'
import { permissionCommands, topicPermissionCommands, userCommands, vhostCommands } from './access-commands.ts'
import type { Section } from './definition-document.ts'
import { InvalidDefinition } from './definition-fields.ts'
import type { ImportContext, ImportOptions } from './import-context.ts'
import { globalParameterCommands, parameterCommands, policyCommands } from './rule-commands.ts'
import { bindingCommands, exchangeCommands, queueCommands } from './topology-commands.ts'

export interface DefinitionCommands {
  /** Empty if the object exists or is skipped. */
  readonly commands: readonly Command[]
  readonly warnings: readonly string[]
}

const READERS: { readonly [section in Section]: (context: ImportContext, item: JsonObject) => readonly Command[] } = {
  users: userCommands,
  vhosts: vhostCommands,
  permissions: permissionCommands,
  topic_permissions: topicPermissionCommands,
  parameters: parameterCommands,
  global_parameters: globalParameterCommands,
  policies: policyCommands,
  queues: queueCommands,
  exchanges: exchangeCommands,
  bindings: bindingCommands,
}

/** Fails with the reason if a field is missing or has the wrong type. */
export function commandsFor(
  place: Place,
  section: Section,
  item: JsonObject,
  options: ImportOptions,
): Result<DefinitionCommands, string> {
  const warnings: string[] = []
  try {
    const commands = READERS[section]({ ...options, place, warn: (text) => warnings.push(text) }, item)
    for (const command of commands) {
      const refusal = options.refusalOf?.(command)
      if (refusal !== undefined && place.app.metadata.evaluate(command)?.ok !== true) return fail(refusal)
    }
    return ok({ commands, warnings })
  } catch (error) {
    if (error instanceof InvalidDefinition) return fail(error.message)
    throw error
  }
}
