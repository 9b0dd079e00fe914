/** Translates the `authorization_details` claim (Rich Authorization Requests, RFC 9396) into scopes, as RabbitMQ does. Pure. */
import type { ResourceServer } from '@warren/config'
import { type Claims, parseWildcard } from './wildcard.ts'

const PERMISSIONS = ['configure', 'write', 'read']
const TAGS = ['administrator', 'monitoring', 'policymaker', 'management']

export function richAuthorizationScopes(
  claims: Claims,
  { id, type }: Pick<ResourceServer, 'id' | 'type'>,
): readonly string[] {
  const details = claims['authorization_details']
  if (type === undefined || !Array.isArray(details)) return []
  return details.flatMap((detail: Claims | null) => {
    if (detail?.['type'] !== type) return []
    const paths = stringsOf(detail['locations']).flatMap((location) => pathOf(location, id) ?? [])
    const actions = paths.length === 0 ? [] : stringsOf(detail['actions'])
    return [
      ...TAGS.filter((tag) => actions.includes(tag)).map((tag) => `${id}.tag:${tag}`),
      ...PERMISSIONS.filter((permission) => actions.includes(permission)).flatMap((permission) =>
        paths.map((path) => `${id}.${permission}:${path}`),
      ),
    ]
  })
}

/** Turns `cluster:finance/vhost:prod/queue:orders` into `prod/orders/*`; undefined if it names another cluster. */
function pathOf(location: string, resourceServerId: string): string | undefined {
  const fields = new Map(
    location
      .split('/')
      .map((field) => field.split(/:(.*)/s))
      .map(([key, value]) => [key, value]),
  )
  const [cluster, queue, exchange] = [fields.get('cluster'), fields.get('queue'), fields.get('exchange')]
  if (cluster === undefined || parseWildcard(cluster, {})?.(resourceServerId, '') !== true) return undefined
  if (queue !== undefined && exchange !== undefined && queue !== exchange) return undefined
  return `${fields.get('vhost') ?? '*'}/${queue ?? exchange ?? '*'}/${fields.get('routing-key') ?? '*'}`
}

function stringsOf(value: unknown): readonly string[] {
  return [value].flat().filter((each) => typeof each === 'string')
}
