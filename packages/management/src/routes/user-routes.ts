/** Users and their permissions. */

import type { UserName } from '@warren/kernel'
import {
  type Json,
  type PermissionRecord,
  type TopicPermissionRecord,
  type UserRecord,
  validOldPassword,
} from '@warren/model'
import {
  type ActionError,
  type ActionInput,
  addUser,
  byUserAndVhost,
  clearPermissions,
  clearTopicPermissions,
  deleteUser,
  deleteUsers,
  gatherRows,
  hashingAlgorithm,
  LOGIN_COLUMNS,
  listPermissions,
  listTopicPermissions,
  listUsers,
  STORED,
  setPermissions,
  setTopicPermissions,
  updateUser,
  userDefinition,
} from '@warren/operations'
import type { LastLogin, PasswordOverlap, UserPermission } from '@warren/operations/types'
import { z } from 'zod'
import { actionEndpoint, adapterEndpoint, listEndpoint, perform, performAtPath } from '../endpoint/action-endpoint.ts'
import { tagList } from '../endpoint/body-fields.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import { endpoint, type Items, type Resources, required, TAG_LIST } from '../endpoint/endpoint.ts'
import { userOf } from '../endpoint/lookups.ts'
import { isProtected, PROTECTED_USER } from '../endpoint/permissions.ts'
import { badRequest, existing, type HttpError, notFound } from '../http/http-error.ts'
import { CREATED, json, NO_CONTENT, type Reply } from '../http/reply.ts'
import { type JsonObject, textOf } from '../http/request-body.ts'

const USER_BODY = z.object({
  tags: required(TAG_LIST),
  password: z.string().optional(),
  password_hash: z.string().optional().describe('In base64; cannot be combined with password'),
  keep_old_for: z
    .string()
    .optional()
    .describe('Also accepts the present password for this time, such as 30m, 24h or 7d'),
})
const USERS_BODY = z.object({ users: z.array(z.string()) })
const PATTERN = z.string().describe('A regular expression')
const PERMISSIONS_BODY = z.object({ configure: PATTERN, write: PATTERN, read: PATTERN })
const TOPIC_BODY = z.object({ exchange: z.string(), write: PATTERN, read: PATTERN })
const PERMISSIONS = { GET: listEndpoint(listPermissions, async (call) => byUserAndVhost(await permissionsJson(call))) }
const TOPIC_PERMISSIONS = { GET: listEndpoint(listTopicPermissions, topicPermissionsJson) }
const USER_TOPIC_PERMISSIONS = listEndpoint(
  listTopicPermissions,
  async (call) => {
    const rows = await topicPermissionsJson(call)
    if (rows.length === 0) throw notFound()
    return rows
  },
  { summary: "List a user's topic permissions in a virtual host" },
)

export const USER_ROUTES: Resources = {
  '/users': { GET: listEndpoint(listUsers, usersJson) },
  '/auth/hash_password/:password': {
    GET: endpoint('administrator', 'Hash a password', (call) =>
      json({ ok: call.node.hashPassword(parameter(call, 'password')) }),
    ),
  },
  '/users/without-permissions': {
    GET: listEndpoint(listUsers, usersWithoutPermissions, { summary: 'List the users without permissions' }),
  },
  '/users/bulk-delete': {
    POST: actionEndpoint(deleteUsers, listedUsers, {
      body: USERS_BODY,
      status: [204],
    }),
  },
  '/users/:user': {
    GET: adapterEndpoint(listUsers, showUser, { summary: 'Get a user' }),
    PUT: adapterEndpoint(addUser, putUser, { summary: 'Create or update a user', body: USER_BODY, hasDryRun: true }),
    DELETE: actionEndpoint(deleteUser, (call) => ({ name: unprotected(call, userOf(call).name) })),
  },
  '/users/:user/permissions': {
    GET: listEndpoint(listPermissions, permissionsJson, { summary: 'List the permissions of a user' }),
  },
  '/users/:user/topic-permissions': {
    GET: listEndpoint(listTopicPermissions, topicPermissionsJson, { summary: 'List the topic permissions of a user' }),
  },
  '/permissions': PERMISSIONS,
  '/permissions/:vhost/:user': {
    GET: adapterEndpoint(listPermissions, async (call) => json(existing((await permissionsJson(call))[0])), {
      summary: "Get a user's permissions in a virtual host",
    }),
    PUT: actionEndpoint(setPermissions, permissionInput, {
      body: PERMISSIONS_BODY,
      exists: (call) => findPermission(call) !== undefined,
      refused: permissionRefused,
    }),
    DELETE: actionEndpoint(clearPermissions, permissionOf),
  },
  '/vhosts/:vhost/permissions': PERMISSIONS,
  '/topic-permissions': TOPIC_PERMISSIONS,
  '/topic-permissions/:vhost/:user': {
    GET: USER_TOPIC_PERMISSIONS,
    PUT: actionEndpoint(setTopicPermissions, topicInput, {
      body: TOPIC_BODY,
      exists: (call) => topicPermissionsOf(call).length > 0,
      refused: permissionRefused,
    }),
    DELETE: actionEndpoint(clearTopicPermissions, topicSubject),
  },
  '/topic-permissions/:vhost/:user/:exchange': {
    GET: USER_TOPIC_PERMISSIONS, // RabbitMQ ignores the exchange.
    DELETE: actionEndpoint(clearTopicPermissions, topicSubject, {
      summary: "Clear a user's topic permissions on an exchange",
    }),
  },
  '/vhosts/:vhost/topic-permissions': TOPIC_PERMISSIONS,
}

/** Each user's last login on any running node; null if there was none since the nodes started. */
async function lastLogins(call: Call): Promise<(user: UserRecord) => LastLogin> {
  const { rows } = await gatherRows(call, { what: 'logins', columns: Object.keys(LOGIN_COLUMNS) })
  const last = new Map<string, number>()
  for (const { user, at } of rows) last.set(String(user), Math.max(Number(at), last.get(String(user)) ?? 0))
  return ({ name }) => ({ last_login: last.get(name) ?? null })
}

function userJson({ app, isConsole }: Call, user: UserRecord): ReturnType<typeof userDefinition> & PasswordOverlap {
  const old = validOldPassword(user, Date.now())
  const shown = { ...userDefinition(app.metadata, user), ...(old && { old_password_expires_at: old.expiresAtMs }) }
  return isConsole && shown.password_hash !== '' ? { ...shown, password_hash: STORED } : shown
}

async function usersJson(call: Call): Promise<Items> {
  const loginOf = await lastLogins(call)
  const users = (await perform(call, listUsers, {})).sort((one, other) => (one.name < other.name ? -1 : 1))
  return users.map((user) => ({ ...userJson(call, user), ...loginOf(user) }))
}

async function showUser(call: Call): Promise<Reply> {
  const user = userOf(call)
  return json({ ...userJson(call, user), ...(await lastLogins(call))(user) })
}

function usersWithoutPermissions(call: Call): Items {
  const { metadata } = call.app
  const known = new Set([...metadata.permissions()].map(({ user }) => user))
  return [...metadata.users()].filter(({ name }) => !known.has(name)).map((user) => userJson(call, user))
}

async function putUser(call: Call, body: JsonObject): Promise<Reply> {
  const name = unprotected(call, parameter(call, 'user') as UserName) // Checked by the metadata.
  if (body['tags'] === undefined) throw badRequest('tags_not_present')
  const keepsPassword = call.isConsole && body['password_hash'] === STORED
  const credentials = keepsPassword ? { passwordHash: userOf(call).passwordHash } : credentialsOf(body)
  const user = { name, tags: [...new Set(tagList(body['tags']))], ...credentials }
  if (call.app.metadata.user(name) === undefined) {
    await perform(call, addUser, user)
    return CREATED
  }
  const overlap = body['keep_old_for'] == null ? {} : { keepOldFor: textOf(body['keep_old_for'], 'keep_old_for') }
  await perform(call, updateUser, { ...user, ...overlap })
  return NO_CONTENT
}

/** A user without a password cannot log in with one. */
function credentialsOf({ password, password_hash: hash }: JsonObject): { password: string } | { passwordHash: string } {
  if (password !== undefined && hash !== undefined) throw badRequest('both_password_and_password_hash_are_provided')
  if (password !== undefined && password !== null) return { password: textOf(password, 'password') }
  const passwordHash = textOf(hash, 'password_hash')
  if (passwordHash !== '' && hashingAlgorithm(passwordHash) === undefined)
    throw badRequest(['not_base64', passwordHash])
  return { passwordHash }
}

function unprotected(call: Call, name: UserName): UserName {
  if (isProtected(call, name)) throw badRequest(PROTECTED_USER)
  return name
}

/** A protected user is skipped. */
function listedUsers(call: Call, { users }: JsonObject): ActionInput<typeof deleteUsers> {
  const names = (Array.isArray(users) ? (users as readonly Json[]) : []).map((name) => {
    const user = textOf(name, 'users') as UserName // Looked up below.
    if (call.app.metadata.user(user) === undefined) throw badRequest(['no_such_user', name])
    return user
  })
  return { names: [...new Set(names)].filter((name) => !isProtected(call, name)) }
}

async function permissionsJson(call: Call): Promise<readonly UserPermission[]> {
  return (await performAtPath(call, listPermissions)).map((one) => ({ ...one }))
}

async function topicPermissionsJson(call: Call): Promise<Items> {
  return (await performAtPath(call, listTopicPermissions)).map((one) => ({ ...one }))
}

function findPermission(call: Call): PermissionRecord | undefined {
  return call.app.metadata.permission(parameter(call, 'user') as UserName, call.vhost) // Looked up only.
}

function permissionOf(call: Call): PermissionRecord {
  return existing(findPermission(call))
}

function permissionInput(call: Call, body: JsonObject): ActionInput<typeof setPermissions> {
  return { configure: textOf(body['configure'], 'configure'), ...grantOf(call, body) }
}

function grantOf(call: Call, { write, read }: JsonObject): Omit<ActionInput<typeof setPermissions>, 'configure'> {
  return { user: parameter(call, 'user'), vhost: call.vhost, write: textOf(write, 'write'), read: textOf(read, 'read') }
}

function permissionRefused(error: ActionError): HttpError | undefined {
  if (error.kind === 'noSuchUser' || error.kind === 'noSuchVhost') return badRequest('vhost_or_user_not_found')
  return error.kind === 'invalidRegex' ? badRequest(['invalid_regexp', error.pattern, error.reason]) : undefined
}

function topicInput(call: Call, body: JsonObject): ActionInput<typeof setTopicPermissions> {
  return { exchange: textOf(body['exchange'], 'exchange'), ...grantOf(call, body) }
}

function topicPermissionsOf(call: Call): readonly TopicPermissionRecord[] {
  const user = parameter(call, 'user')
  return [...call.app.metadata.topicPermissions()].filter((one) => one.user === user && one.vhost === call.vhost)
}

function topicSubject(call: Call): ActionInput<typeof clearTopicPermissions> {
  if (topicPermissionsOf(call).length === 0) throw notFound()
  const { exchange } = call.parameters
  return { user: parameter(call, 'user'), vhost: call.vhost, ...(exchange === undefined ? {} : { exchange }) }
}
