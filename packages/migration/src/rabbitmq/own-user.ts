/** The user that a migration creates on RabbitMQ, so that the cluster never stores an administrator's own password. */
import { randomBytes } from 'node:crypto'
import { fail, type Result } from '@warren/kernel'
import type { JsonObject } from '@warren/operations'
import { OWN_USER_PREFIX } from '../state/migration-exchanges.ts'
import type { MigrationRecord } from '../state/migration-record.ts'
import { parseApiAddress } from './api-address.ts'
import { RabbitmqApi } from './rabbitmq-api.ts'

export interface Login {
  readonly user: string
  readonly password: string
}

/** The tag impersonator lets the shovels keep each message's user_id. */
const TAGS = 'administrator,impersonator'
/** Satisfies password rules that demand each class of characters. */
const PASSWORD_PREFIX = 'Wm1-'

/** The login of the migration in progress, or a new one. */
export function ownLogin(known: MigrationRecord | undefined): Login {
  const address = known?.hasOwnUser === true ? parseApiAddress(known.api) : undefined
  if (address?.ok) return { user: address.value.user, password: address.value.password }
  const password = `${PASSWORD_PREFIX}${randomBytes(24).toString('base64url')}`
  return { user: `${OWN_USER_PREFIX}${randomBytes(4).toString('hex')}`, password }
}

/** Replaces the credentials of an HTTP or AMQP address. */
export function withLogin(address: string, { user, password }: Login): string {
  const credentials = `${encodeURIComponent(user)}:${encodeURIComponent(password)}@`
  return address.replace(/^([^:]*:\/\/)(?:[^/?#]*@)?/, (_all, scheme) => `${scheme}${credentials}`)
}

/**
 * Resolves to a client that logs in as the user. Fails, and leaves no new user behind, if RabbitMQ does not accept its
 * internal users, as with only LDAP or OAuth 2.
 */
export async function createUser(given: RabbitmqApi, api: string, login: Login): Promise<Result<RabbitmqApi, string>> {
  const own = RabbitmqApi.at(withLogin(api, login))
  if (!own.ok || (await own.value.overview()).ok) return own
  const created = await given.request('PUT', ['users', login.user], { password: login.password, tags: TAGS })
  const accepted = created.ok ? await own.value.overview() : created
  if (accepted.ok) return own
  await removeUser(given, login.user)
  return fail(accepted.error.replaceAll(login.password, '...'))
}

export function removeUser(rabbitmq: RabbitmqApi, user: string): Promise<Result<unknown, string>> {
  return rabbitmq.request('DELETE', ['users', user])
}

/** The users that migrations have created. Empty if RabbitMQ does not list its users. */
export async function migrationUsers(rabbitmq: RabbitmqApi): Promise<readonly string[]> {
  const users = await rabbitmq.objectsAt('users')
  const names = users.ok ? (users.value ?? []).map(({ name }) => String(name)) : []
  return names.filter((name) => name.startsWith(OWN_USER_PREFIX))
}

/** Definitions with all permissions in each of the vhosts. */
export function permissionsOf({ user }: Login, vhosts: readonly string[]): JsonObject {
  return {
    permissions: [...new Set(vhosts)].map((vhost) => ({ user, vhost, configure: '.*', write: '.*', read: '.*' })),
  }
}
