/**
 * The caller's own permissions, also from an authentication backend. The console hides the actions that they do not
 * allow.
 */
import { mayAccess, mayEnter, type ResourceKind } from '@warren/broker'
import type { VhostName } from '@warren/kernel'
import type { Access } from '@warren/model'
import { hasTag } from '../../access/caller.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { exchangeName, vhostsOf } from '../../endpoint/lookups.ts'
import { json, type Reply } from '../../http/reply.ts'

export const OWN_PERMISSION_ROUTES: Resources = {
  '/rights': { GET: strictEndpoint('management', 'List your permissions in each virtual host', vhostPermissions) },
  '/queues/:vhost/:name/rights': {
    GET: strictEndpoint('management', 'Get your permissions on a queue', async (call) => {
      const own = await permissionsOn(call, 'queue', parameter(call, 'name'))
      // Publishing to a queue by name uses the default exchange.
      return json({ ...own, publish: (await permissionsOn(call, 'exchange', '')).write })
    }),
  },
  '/exchanges/:vhost/:name/rights': {
    GET: strictEndpoint('management', 'Get your permissions on an exchange', async (call) => {
      const own = await permissionsOn(call, 'exchange', exchangeName(parameter(call, 'name')))
      return json({ ...own, publish: own.write })
    }),
  },
}

/**
 * Covers the same vhosts as `/vhosts`: all of them with the monitoring tag. `look` is whether the caller has access.
 */
function vhostPermissions(call: Call): Reply {
  const open = new Set(vhostsOf(call))
  const known = hasTag(call.caller, 'monitoring')
    ? Array.from(call.app.metadata.vhosts(), ({ name }) => name)
    : [...open]
  return json(known.map((vhost) => ({ vhost, look: open.has(vhost), ...permissionsIn(call, vhost) })))
}

/** The two patterns that allow nothing (RabbitMQ: Access Control). */
const NO_NAME = new Set(['', '^$'])

/** False if no name is allowed. An authentication backend decides per name, so it may allow any. */
function permissionsIn({ app, caller: { user } }: Call, vhost: VhostName): Readonly<Record<Access, boolean>> {
  const may = (access: Access): boolean =>
    user.rights === undefined
      ? !NO_NAME.has(app.metadata.permission(user.name, vhost)?.[access] ?? '')
      : mayEnter(app.metadata, user, vhost)
  return { configure: may('configure'), write: may('write'), read: may('read') }
}

/** Checks the name only: the object need not exist. */
async function permissionsOn(
  { app, caller: { user }, vhost }: Call,
  kind: ResourceKind,
  name: string,
): Promise<Readonly<Record<Access, boolean>>> {
  const may = (access: Access): boolean => mayAccess(app.metadata, user, { vhost, kind, name }, access)
  const all = () => ({ configure: may('configure'), write: may('write'), read: may('read') })
  const known = all()
  const { rights } = user
  if (rights === undefined) return known
  // The first check made the authentication backend look up the permissions that were not cached.
  await new Promise<void>((settled) => rights.settle(settled))
  return all()
}
