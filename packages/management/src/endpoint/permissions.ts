/** The broker's authorization rules for requests without a session, and the objects that the API must not change. */
import { mayAccess, publishRefusal, type ResourceKind } from '@warren/auth'
import type { ExchangeName, UserName } from '@warren/kernel'
import { type Access, DEFAULT_EXCHANGE_RESOURCE, type DomainError, domainErrorProblems } from '@warren/model'
import type { ActingUser, RequiredAccess } from '@warren/operations'
import { accessRefused, type HttpError, missing, notAuthorised } from '../http/http-error.ts'
import type { Call } from './call.ts'

/** A backend is asked about the exchange first, and then about the routing keys. */
const BACKEND_ROUNDS_MAX = 2

/**
 * Throws HttpError for the first permission that the user lacks. `required` is called again after each lookup in an
 * authentication backend, because the metadata that it depends on may have changed meanwhile.
 */
export async function requireResources(call: Call, required: () => readonly RequiredAccess[]): Promise<void> {
  // No early exit: a backend then looks up all unknown permissions in one round.
  const refusal = await settled(call, () =>
    required()
      .map((one) => refusalFor(call, one))
      .find(Boolean),
  )
  if (refusal !== undefined) throw refusal()
}

function refusalFor({ app, caller, vhost }: Call, required: RequiredAccess): (() => HttpError) | undefined {
  const { metadata } = app
  const facts = { vhost, user: caller.user.name }
  const refused = (error: DomainError) => (): HttpError => accessRefused().explained(...domainErrorProblems(error))
  const lacks = (access: Access, entity: ResourceKind, name: string) =>
    refused({ kind: 'accessRefused', access, entity, name: name || DEFAULT_EXCHANGE_RESOURCE, ...facts })
  if (required.kind !== 'publish') {
    const { kind, name, access } = required
    return mayAccess(metadata, caller.user, { vhost, kind, name }, access) ? undefined : lacks(access, kind, name)
  }
  const name = required.name as ExchangeName // Only looked up.
  const keys = [undefined, ...new Set(required.routingKeys)]
  const refusals = keys.map((key) => publishRefusal(metadata, caller.user, { vhost, name }, key))
  const refusal = refusals.find(Boolean)
  if (refusal === undefined) return undefined
  if (refusal === 'accessRefused') return lacks('write', 'exchange', name)
  if (refusal === 'noExchange') return () => missing(`no exchange '${name}' in vhost '${vhost}'`)
  if (refusal === 'topicAccessRefused')
    return refused({ kind: refusal, exchange: name, routingKey: keys[refusals.indexOf(refusal)] ?? '', ...facts })
  return () => notAuthorised(`cannot publish to internal exchange '${name}' in vhost '${vhost}'`)
}

/** Checks a permission on a queue or exchange. Administrators need it too. */
export function requireAccess(call: Call, access: Access, kind: ResourceKind, name: string): Promise<void> {
  return requireResources(call, () => [{ access, kind, name }])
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
    const changesUser =
      command.kind === 'changePassword' || command.kind === 'endPasswordOverlap' || command.kind === 'setUserTags'
    return changesUser && isProtected(call, command.name) ? PROTECTED_USER : undefined
  }
}
