/**
 * Recognises the commands of temporary queues, which are frequent and hold only strings, flags and an id. Such a
 * command is already in normal form, so its validation needs no trial encoding. A command with any other field or value
 * is not plain.
 */
import type { Command, DeclareQueue, DeleteQueue } from '../schema/command.ts'

/** Keeps a plain command far below the limit of a command's size. */
const STRING_LENGTH_MAX = 1024

/** `command` is not validated yet, so its fields may have any type. */
export function isPlainCommand(command: Command): boolean {
  if (command.kind === 'declareQueue') return isPlainDeclaration(command)
  return command.kind === 'deleteQueue' && isPlainDeletion(command)
}

function isPlainDeclaration(command: DeclareQueue): boolean {
  const { vhost, name, connection, user, leader, durable, autoDelete, exclusive, serverNamed, mirrors } = command
  const strings = [vhost, name, connection, user, leader]
  const flags = [durable, autoDelete, exclusive, serverNamed]
  const lists = [command.arguments, mirrors]
  const hasTypes = strings.every(isString) && flags.every(isFlag) && lists.every(isEmptyList)
  return hasTypes && fieldCountOf(command) === strings.length + flags.length + lists.length
}

function isPlainDeletion(command: DeleteQueue): boolean {
  const { vhost, name, uid, force } = command
  const hasUid = uid !== undefined && Number.isSafeInteger(uid) && uid > 0
  return isString(vhost) && isString(name) && hasUid && isFlag(force) && fieldCountOf(command) === 4
}

/** Without `kind`. */
function fieldCountOf(command: Command): number {
  return Object.keys(command).length - 1
}

function isString(value: unknown): boolean {
  return typeof value === 'string' && value.length <= STRING_LENGTH_MAX && value.isWellFormed()
}

function isFlag(value: unknown): boolean {
  return typeof value === 'boolean'
}

function isEmptyList(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0
}
