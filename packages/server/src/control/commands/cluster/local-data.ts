/** Finds the data that a standalone node would lose by joining a cluster. */
import { EVENT_EXCHANGE_PARAMETER, isReservedName, type Metadata } from '@warren/model'
import type { Json } from '@warren/rpc'

/**
 * Counts such as "2 queues"; empty for a node that has only what its first start created. `settings` is the node's
 * effective configuration.
 */
export function describeLocalData(metadata: Metadata, settings: { readonly [key: string]: Json }): readonly string[] {
  const { default_user: defaultUser = 'guest', default_vhost: defaultVhost = '/' } = settings
  const vhosts = [...metadata.vhosts()].map(({ name }) => name)
  const inAllVhosts = <Item>(list: (vhost: (typeof vhosts)[number]) => Iterable<Item>): Item[] =>
    vhosts.flatMap((vhost) => [...list(vhost)])
  const exchanges = inAllVhosts((vhost) => metadata.exchanges(vhost))
  // An enabled plugin is not data. Bindings to the event exchange are counted below.
  const parameters = [...metadata.parameters()].filter(({ component }) => component !== EVENT_EXCHANGE_PARAMETER)
  const counts: readonly (readonly [count: number, one: string, many: string])[] = [
    [metadata.queueCount, 'queue', 'queues'],
    [exchanges.filter(({ name }) => name !== '' && !isReservedName(name)).length, 'exchange', 'exchanges'],
    [
      inAllVhosts((vhost) => metadata.bindings(vhost)).filter(({ source }) => source !== '').length,
      'binding',
      'bindings',
    ],
    [vhosts.filter((name) => name !== defaultVhost).length, 'virtual host', 'virtual hosts'],
    [[...metadata.users()].filter(({ name }) => name !== defaultUser).length, 'user', 'users'],
    [
      [...metadata.policies(), ...inAllVhosts((vhost) => metadata.operatorPolicies(vhost))].length,
      'policy',
      'policies',
    ],
    [parameters.length, 'runtime parameter', 'runtime parameters'],
  ]
  return counts.filter(([count]) => count > 0).map(([count, one, many]) => `${count} ${count === 1 ? one : many}`)
}
