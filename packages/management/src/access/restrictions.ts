/** Parts of the HTTP API that the configuration turns off, whatever the user's tags. The texts are RabbitMQ's. */
import { HttpError, notAuthorised } from '../http/http-error.ts'

export interface Restrictions {
  /** `management.disable_basic_auth`: only tokens are accepted, never a username and password. */
  readonly refusesPasswords: boolean
  readonly refusesOperatorPolicyChanges: boolean
  readonly refusesReplicaChanges: boolean
  readonly apiReferenceRequiresLogin: boolean
  readonly hidesAllowHeader: boolean
  readonly requiresJsonExtension: boolean
}

export function requirePasswordsEnabled({ refusesPasswords }: Restrictions): void {
  if (refusesPasswords) throw notAuthorised('HTTP access denied: basic auth disabled')
}

/** `route` is the pattern under which the resource is registered, not the path that the client sent. */
export function requireRouteEnabled(restrictions: Restrictions, method: string, route: string): void {
  if (method === 'GET') return
  if (
    restrictions.refusesOperatorPolicyChanges &&
    /^\/(?:operator-policies|parameters\/operator_policy)\//.test(route)
  ) {
    throw disallowed('editing of operator policies')
  }
  if (restrictions.refusesReplicaChanges && route.startsWith('/queues/quorum/') && route.includes('/replicas/')) {
    throw disallowed('quorum queue replica operations')
  }
}

function disallowed(what: string): HttpError {
  return new HttpError(405, { error: 'method_not_allowed', reason: `Broker settings disallow ${what}.` })
}
