/** The broker's authorization rules for requests without a session, and the objects that the API must not change. */
import {
  mayAccess,
  missingPermission,
  publishRefusal,
  type RequiredPermission,
  type ResourceKind,
} from '@warren/broker'
import type { ExchangeName, UserName } from '@warren/kernel'
import type { Access } from '@warren/model'
import type { ActingUser } from '@warren/operations'
import { hasTag } from '../access/caller.ts'
import { missing, notAuthorised } from '../http/http-error.ts'
import type { Call } from './call.ts'

/** A backend is asked about the exchange first, and then about the routing keys. */
const BACKEND_ROUNDS_MAX = 2

export async function requirePermissions(call: Call, required: readonly RequiredPermission[]): Promise<void> {
  const lacking = await settled(call, () =>
    missingPermission(call.app.metadata, call.caller.user, call.vhost, required),
  )
  if (lacking !== undefined) throw notAuthorised('Access refused.')
}

/** Checks a permission on a queue or exchange. Administrators need it too. */
export async function requireAccess(call: Call, access: Access, kind: ResourceKind, name: string): Promise<void> {
  const { app, caller, vhost } = call
  const isRefused = () => !mayAccess(app.metadata, caller.user, { vhost, kind, name }, access) || undefined
  if (await settled(call, isRefused)) throw notAuthorised('Access refused.')
}

/** Throws HttpError unless the user may publish to the exchange with each of the routing keys. */
export async function requirePublish(call: Call, name: ExchangeName, routingKeys: Iterable<string>): Promise<void> {
  const { app, caller, vhost } = call
  const keys = [undefined, ...new Set(routingKeys)]
  const refusal = await settled(call, () =>
    keys.map((key) => publishRefusal(app.metadata, caller.user, { vhost, name }, key)).find(Boolean),
  )
  if (refusal === 'noExchange') throw missing(`no exchange '${name}' in vhost '${vhost}'`)
  if (refusal === 'internal') throw notAuthorised(`cannot publish to internal exchange '${name}' in vhost '${vhost}'`)
  if (refusal !== undefined) throw notAuthorised('Access refused.')
}

/** An authentication backend refuses what it has not looked up yet, so `check` is repeated after the lookup. */
async function settled<Refusal>({ caller }: Call, check: () => Refusal | undefined): Promise<Refusal | undefined> {
  const { permissions } = caller.user
  let refusal = check()
  for (let round = 0; round < BACKEND_ROUNDS_MAX && refusal !== undefined && permissions !== undefined; round += 1) {
    await new Promise<void>((done) => permissions.settle(done))
    refusal = check()
  }
  return refusal
}

/** A user sees their own connections, channels and consumers; the `monitoring` tag shows those of all users. */
export function seesUser({ caller }: Pick<Call, 'caller'>): (user: unknown) => boolean {
  const seesAll = hasTag(caller, 'monitoring')
  return (user) => seesAll || user === caller.user.name
}

export const PROTECTED_USER = 'Protected users cannot be modified via the HTTP API'

/** A user with the tag `protected` can be changed or deleted only with ctl (RabbitMQ 4.2). */
export function isProtected({ app }: Call, name: UserName): boolean {
  return app.metadata.user(name)?.tags.includes('protected') === true
}

export function importRefusals(call: Call): ActingUser['refusalOf'] {
  return (command) => {
    if (command.kind === 'setOperatorPolicy' && call.restrictions.refusesOperatorPolicyChanges) {
      return 'Broker settings disallow editing of operator policies'
    }
    const changesUser = command.kind === 'changePassword' || command.kind === 'setUserTags'
    return changesUser && isProtected(call, command.name) ? PROTECTED_USER : undefined
  }
}
