/** Users and their permissions. */

import { ok } from '@warren/kernel'
import type { Command } from '@warren/model'
import { z } from 'zod'
import type { NodeControl } from '../node/node-control.ts'
import { defineAction, type Outcome, refusal } from '../registry/action.ts'
import { EXCHANGE, STRINGS, USER, VHOST } from '../registry/fields.ts'
import { proposeAll } from '../registry/run-action.ts'

/** `password` takes precedence. An empty password or hash disables password authentication. */
const CREDENTIALS = { password: z.string().optional(), passwordHash: z.string().optional() }
const SUBJECT = { user: USER, vhost: VHOST }

export const addUser = defineAction({
  name: 'addUser',
  summary: 'Create a user',
  input: z.object({ name: USER, ...CREDENTIALS, tags: STRINGS }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run({ app, node }, { name, password, passwordHash = '', tags }) {
    const hash = password === undefined ? ok(passwordHash) : hashOf(node, password)
    return hash.ok ? app.propose({ kind: 'addUser', name, passwordHash: hash.value, tags: [...new Set(tags)] }) : hash
  },
})

export const updateUser = defineAction({
  name: 'updateUser',
  summary: "Change a user's password or tags",
  input: z.object({ name: USER, ...CREDENTIALS, tags: STRINGS.optional() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run(place, { name, password, passwordHash, tags }) {
    const hash = password === undefined ? ok(passwordHash) : hashOf(place.node, password)
    if (!hash.ok) return hash
    const commands: Command[] = []
    if (hash.value !== undefined) commands.push({ kind: 'changePassword', name, passwordHash: hash.value })
    if (tags !== undefined) commands.push({ kind: 'setUserTags', name, tags: [...new Set(tags)] })
    return proposeAll(place, commands)
  },
})

export const deleteUser = defineAction({
  name: 'deleteUser',
  summary: 'Delete a user',
  input: z.object({ name: USER }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, { name }) => app.propose({ kind: 'deleteUser', name }),
})

export const setPermissions = defineAction({
  name: 'setPermissions',
  summary: "Set a user's permissions in a virtual host",
  input: z.object({ ...SUBJECT, configure: z.string(), write: z.string(), read: z.string() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, input) => app.propose({ kind: 'setPermissions', ...input }),
})

export const clearPermissions = defineAction({
  name: 'clearPermissions',
  summary: "Clear a user's permissions in a virtual host",
  input: z.object(SUBJECT),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, input) => app.propose({ kind: 'clearPermissions', ...input }),
})

/** The exchange need not exist. */
export const setTopicPermissions = defineAction({
  name: 'setTopicPermissions',
  summary: "Set a user's topic permissions on an exchange",
  input: z.object({ ...SUBJECT, exchange: EXCHANGE, write: z.string(), read: z.string() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, input) => app.propose({ kind: 'setTopicPermissions', ...input }),
})

export const clearTopicPermissions = defineAction({
  name: 'clearTopicPermissions',
  summary: "Clear a user's topic permissions in a virtual host",
  input: z.object({ ...SUBJECT, exchange: EXCHANGE.exactOptional() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, input) => app.propose({ kind: 'clearTopicPermissions', ...input }),
})

function hashOf(node: NodeControl, password: string): Outcome<string> {
  const problem = node.settings.passwordProblem(password)
  if (problem !== undefined) return refusal('rejected', problem)
  return ok(password === '' ? '' : node.hashPassword(password))
}

const SALT_BYTES = 4
/** RabbitMQ's password hash is base64 of the salt and the digest, so its length identifies the algorithm. */
const ALGORITHMS: Readonly<Record<number, 'md5' | 'sha256' | 'sha512'>> = { 16: 'md5', 32: 'sha256', 64: 'sha512' }

/** Undefined for a text that is not such a hash. A user without a password counts as sha256. */
export function hashingAlgorithm(passwordHash: string): 'md5' | 'sha256' | 'sha512' | undefined {
  if (passwordHash === '') return 'sha256'
  const bytes = Buffer.from(passwordHash, 'base64')
  return bytes.toString('base64') === passwordHash ? ALGORITHMS[bytes.length - SALT_BYTES] : undefined
}
