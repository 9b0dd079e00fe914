/** The options of an import, and the context in which one definition is converted to commands. */

import type { UserName, VhostName } from '@warren/kernel'
import type { Command } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import type { JsonObject } from '../registry/fields.ts'
import { InvalidDefinition, textField } from './definition-fields.ts'

export interface ImportOptions {
  /** Everything is imported into this vhost, whichever vhost an object names. */
  readonly vhost?: VhostName
  /** The user who imports. As in RabbitMQ, this user gets full permissions in each new vhost. */
  readonly user?: UserName
  /**
   * The objects exist on another broker and are copied as they are: a queue without `x-queue-type` stays classic, and a
   * password hash that cannot be used is accepted.
   */
  readonly isCopy?: boolean
  /** The file names a release of RabbitMQ, which stores any base64 text as a password hash. */
  readonly isFromRabbitmq?: boolean
  /** Returns the reason if the entry point forbids the command. A command that would change nothing is not refused. */
  readonly refusalOf?: ((command: Command) => string | undefined) | undefined
}

export interface ImportContext extends ImportOptions {
  readonly place: Place
  /** Adds a warning about the current object. */
  warn(text: string): void
}

export function vhostField({ vhost }: ImportContext, item: JsonObject): VhostName {
  if (vhost !== undefined) return vhost
  if (item['vhost'] !== undefined) return textField(item, 'vhost')
  throw new InvalidDefinition('"vhost" is missing: import the export of a single vhost into that vhost')
}
