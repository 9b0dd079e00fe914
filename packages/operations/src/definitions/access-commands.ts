/** The commands for the users, vhosts and permissions of a definitions file. */

import type { UserName, VhostName } from '@warren/kernel'
import { type Command, isQueueType } from '@warren/model'
import { hashingAlgorithm } from '../lists/password-hashes.ts'
import type { JsonObject } from '../registry/fields.ts'
import {
  defaultQueueTypeCommand,
  tracingCommand,
  vhostDescriptionCommand,
  vhostFacts,
  vhostLimitReached,
  vhostProtectionCommand,
  vhostTagsCommand,
} from '../vhosts/vhost-settings.ts'
import { flagField, InvalidDefinition, objectField, required, tagsField, textField } from './definition-fields.ts'
import { type ImportContext, vhostField } from './import-context.ts'
import { limitCommands } from './rule-commands.ts'

/** A user that exists gets the password and the tags of the file. */
export function userCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const name = textField<UserName>(item, 'name')
  const known = context.place.app.metadata.user(name)
  const passwordHash = passwordHashOf(context, item, known?.passwordHash ?? '')
  const tags = userTags(item)
  const limits = limitCommands({ kind: 'user', name }, objectField(item, 'limits'))
  if (known !== undefined) {
    return [...limits, { kind: 'changePassword', name, passwordHash }, { kind: 'setUserTags', name, tags }]
  }
  const byVhost = objectField(item, 'permissions')
  const permissions = Object.keys(byVhost).flatMap((vhost) =>
    permissionCommands(context, { ...objectField(byVhost, vhost), user: name, vhost }),
  )
  return [{ kind: 'addUser', name, passwordHash, tags }, ...limits, ...permissions]
}

/** Very old files have the flag `administrator` instead of tags. */
function userTags(item: JsonObject): readonly string[] {
  if (item['tags'] === undefined && item['administrator'] !== undefined) {
    return flagField(item, 'administrator', false) ? ['administrator'] : []
  }
  required(item, 'tags')
  return tagsField(item, 'tags')
}

function passwordHashOf(context: ImportContext, item: JsonObject, currentHash: string): string {
  const { node } = context.place
  const has = (key: string): boolean => item[key] !== undefined && item[key] !== null
  if (has('password') && has('password_hash')) {
    throw new InvalidDefinition('"password" and "password_hash" cannot be combined')
  }
  const password = textField(item, 'password', '')
  const problem = has('password') ? node.settings.passwordProblem(password) : undefined
  if (problem !== undefined) throw new InvalidDefinition(problem)
  // Each hash has a new salt. Keeping the current one means that importing the same file again changes nothing.
  if (password !== '') return node.verifyPassword(currentHash, password) ? currentHash : node.hashPassword(password)
  const hash = textField(item, 'password_hash', '').trim()
  if (hashingAlgorithm(hash) !== undefined) return hash
  const isBase64 = Buffer.from(hash, 'base64').toString('base64') === hash
  if (context.isCopy === true || (context.isFromRabbitmq === true && isBase64)) {
    context.warn('"password_hash" is not a salted hash, so the user cannot log in with a password')
    return hash
  }
  throw new InvalidDefinition('"password_hash" is not a salted hash in base64: use "password" for a plain password')
}

/** Of a vhost that exists, only the settings that the file names are changed. */
export function vhostCommands({ place, user }: ImportContext, item: JsonObject): readonly Command[] {
  const name = textField<VhostName>(item, 'name')
  const fields = { ...item, ...objectField(item, 'metadata') }
  const { metadata } = place.app
  const known = metadata.vhost(name)
  const [now] = known === undefined ? [] : vhostFacts(metadata, [known])
  const description = textField(fields, 'description', now?.description ?? '')
  const tags = fields['tags'] === undefined ? (now?.tags ?? []) : tagsField(fields, 'tags')
  const commands: Command[] = []
  if (now === undefined) {
    const obstacle = vhostLimitReached(place, name)
    if (obstacle !== undefined) throw new InvalidDefinition(obstacle)
    commands.push({ kind: 'addVhost', name, description, tags })
    // A user of an external authentication backend has no permissions in the metadata.
    if (user !== undefined && metadata.user(user) !== undefined) {
      commands.push({ kind: 'setPermissions', user, vhost: name, configure: '.*', write: '.*', read: '.*' })
    }
  } else {
    if (description !== now.description) commands.push(vhostDescriptionCommand(name, description))
    if (tags.join() !== now.tags.join()) commands.push(vhostTagsCommand(name, tags))
  }
  const type = textField(fields, 'default_queue_type', '')
  if (isQueueType(type)) commands.push(defaultQueueTypeCommand(name, type))
  // RabbitMQ 3.13 exports the word "undefined" for a vhost without a default.
  else if (type !== '' && type !== 'undefined') {
    throw new InvalidDefinition(`"default_queue_type" must be "classic" or "quorum", not "${type}"`)
  }
  const { isTraced = false, isProtected = false } = now ?? {}
  if (flagField(fields, 'tracing', isTraced) !== isTraced) commands.push(tracingCommand(name, !isTraced))
  if (flagField(fields, 'protected_from_deletion', isProtected) !== isProtected) {
    commands.push(vhostProtectionCommand(name, !isProtected))
  }
  return commands
}

export function permissionCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  return [{ kind: 'setPermissions', ...grant(context, item), configure: textField(item, 'configure') }]
}

export function topicPermissionCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  return [{ kind: 'setTopicPermissions', ...grant(context, item), exchange: textField(item, 'exchange') }]
}

type Grant = { readonly user: UserName; readonly vhost: VhostName; readonly write: string; readonly read: string }

function grant(context: ImportContext, item: JsonObject): Grant {
  return {
    user: textField(item, 'user'),
    vhost: vhostField(context, item),
    write: textField(item, 'write'),
    read: textField(item, 'read'),
  }
}
