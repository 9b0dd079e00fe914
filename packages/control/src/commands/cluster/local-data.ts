/** Finds the data that a standalone node would lose by joining a cluster. */
import { isDeepStrictEqual } from 'node:util'
import { EVENT_EXCHANGE_PARAMETER, isReservedName, type Metadata } from '@warren/model'
import type { NodeControl } from '@warren/operations'

/** Counts such as "2 queues"; empty for a node that has only what its first start created. */
export function describeLocalData(metadata: Metadata, node: NodeControl): readonly string[] {
  const settings = node.environment()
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
  const found = counts
    .filter(([count]) => count > 0)
    .map(([count, one, many]) => `${count} ${count === 1 ? one : many}`)
  const user = [...metadata.users()].find(({ name }) => name === defaultUser)
  if (user === undefined) return found
  if (!node.isDefaultPassword(user.passwordHash)) found.push(`the changed password of user ${user.name}`)
  const { default_permissions: defaultPermissions = ['.*', '.*', '.*'] } = settings
  const granted = [...metadata.permissions()].find((one) => one.user === user.name && one.vhost === defaultVhost)
  const isAsConfigured = isDeepStrictEqual([granted?.configure, granted?.write, granted?.read], defaultPermissions)
  if (!isAsConfigured || [...metadata.topicPermissions()].some((one) => one.user === user.name))
    found.push(`the changed permissions of user ${user.name}`)
  return found
}
