/** The caller's own permissions, from which the console hides forbidden actions. ctl has no user, and no such command. */
import { mayAccess, mayEnter, type ResourceKind } from '@warren/auth'
import { ok, present, type UserName, type VhostName } from '@warren/kernel'
import type { Access, Metadata, TopicPermissionRecord } from '@warren/model'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../registry/action.ts'
import { exchangeName, VHOST } from '../registry/fields.ts'

type Granted = Readonly<Record<Access, boolean>>
type TopicPatterns = Pick<TopicPermissionRecord, 'exchange' | 'write' | 'read'>
/** `look` is the former name of `has_access`. */
export type VhostPermissions = {
  readonly vhost: string
  /** Null if the user has no permissions in the vhost, or an authentication backend decides. */
  readonly patterns: Readonly<Record<Access, string>> | null
  /** The topic permissions in the internal database, sorted by exchange. */
  readonly topic_patterns: readonly TopicPatterns[]
} & Readonly<Record<Access | 'has_access' | 'look', boolean>>
/** `publish` is whether the user can publish a message to the queue or exchange. */
export type Permissions = Readonly<Record<Access | 'publish', boolean>>

const section = 'Users and permissions'
/** The two patterns that allow nothing (RabbitMQ: Access Control). */
const NO_NAME = new Set(['', '^$'])

/** Covers the same vhosts as `/vhosts`: all of them with the monitoring tag. A permission is false if it allows no name. */
export const listOwnPermissions = defineAction({
  name: 'listOwnPermissions',
  summary: 'List your permissions in each virtual host',
  destroys: false,
  permission: { tag: 'management' },
  run({ app: { metadata }, user }) {
    const { principal, isMonitor, seesVhost } = present(user)
    const topicPatternsIn = topicPatternsOf(metadata, principal.name)
    const all = Array.from(metadata.vhosts(), ({ name: vhost }): VhostPermissions => {
      const record = principal.permissions === undefined ? metadata.permission(principal.name, vhost) : undefined
      const patterns =
        record === undefined ? null : { configure: record.configure, write: record.write, read: record.read }
      // An authentication backend decides per name, so it may allow any.
      const permissions = granted((access) =>
        principal.permissions === undefined
          ? !NO_NAME.has(patterns?.[access] ?? '')
          : mayEnter(metadata, principal, vhost),
      )
      const hasAccess = seesVhost(vhost)
      return {
        vhost,
        has_access: hasAccess,
        look: hasAccess,
        patterns,
        topic_patterns: topicPatternsIn(vhost),
        ...permissions,
      }
    })
    return ok(all.filter(({ has_access }) => has_access || isMonitor))
  },
  route: { at: 'GET /whoami/permissions', section, responds: 'json' },
})

/** Returns a lookup by vhost, whose order is the same on every node. O(topic permissions of all users). */
export function topicPatternsOf(metadata: Metadata, user: UserName): (vhost: VhostName) => readonly TopicPatterns[] {
  const own = [...metadata.topicPermissions()].filter((permission) => permission.user === user)
  own.sort((one, other) => (one.exchange < other.exchange ? -1 : 1))
  const byVhost = Map.groupBy(own, ({ vhost }) => vhost)
  return (vhost) => (byVhost.get(vhost) ?? []).map(({ exchange, write, read }) => ({ exchange, write, read }))
}

export const showQueuePermissions = showPermissions('queue', 'a queue')
export const showExchangePermissions = showPermissions('exchange', 'an exchange')

/** Checks the name only: the object need not exist. */
function showPermissions(kind: 'queue' | 'exchange', noun: string) {
  return defineAction({
    name: `${kind}Permissions`,
    summary: `Get your permissions on ${noun}`,
    input: z.object({ vhost: VHOST, name: z.string() }),
    destroys: false,
    permission: { tag: 'management' },
    async run(context, { vhost, name }) {
      const own = await grantedOn(context, { vhost, kind, name: kind === 'queue' ? name : exchangeName(name) })
      // Publishing to a queue by name uses the default exchange.
      const exchange = kind === 'queue' ? await grantedOn(context, { vhost, kind: 'exchange', name: '' }) : own
      return ok<Permissions>({ ...own, publish: exchange.write })
    },
    route: { at: `GET /${kind}s/:vhost/:name/permissions`, section, responds: 'json' },
  })
}

async function grantedOn(
  { app, user }: ActionContext,
  resource: { readonly vhost: VhostName; readonly kind: ResourceKind; readonly name: string },
): Promise<Granted> {
  const { principal } = present(user)
  const may = (access: Access): boolean => mayAccess(app.metadata, principal, resource, access)
  const known = granted(may)
  const { permissions } = principal
  if (permissions === undefined) return known
  // The first check made the authentication backend look up the permissions that were not cached.
  await new Promise<void>((settled) => permissions.settle(settled))
  return granted(may)
}

function granted(may: (access: Access) => boolean): Granted {
  return { configure: may('configure'), write: may('write'), read: may('read') }
}
