/** What the one who asks may do with a queue or an exchange, wherever that user is known: the console offers no more than that. */
import { mayAccess, type ResourceKind } from '@warren/broker'
import type { Access } from '@warren/model'
import { json } from '../../http/answer.ts'
import { type Call, endpoint, parameter, type Resources } from '../../http/call.ts'
import { exchangeName } from '../queue-lookup.ts'

export const RIGHTS_ROUTES: Resources = {
  '/queues/:vhost/:name/rights': {
    GET: endpoint('management', async (call) => {
      const own = await rightsTo(call, 'queue', parameter(call, 'name'))
      // A message for a queue by its name goes through the default exchange.
      return json({ ...own, publish: (await rightsTo(call, 'exchange', '')).write })
    }),
  },
  '/exchanges/:vhost/:name/rights': {
    GET: endpoint('management', async (call) => {
      const own = await rightsTo(call, 'exchange', exchangeName(parameter(call, 'name')))
      return json({ ...own, publish: own.write })
    }),
  },
}

/** By the name alone: the object need not be there. */
async function rightsTo(
  { app, visitor: { user }, vhost }: Call,
  kind: ResourceKind,
  name: string,
): Promise<Readonly<Record<Access, boolean>>> {
  const may = (access: Access): boolean => mayAccess(app.metadata, user, { vhost, kind, name }, access)
  const all = () => ({ configure: may('configure'), write: may('write'), read: may('read') })
  const known = all()
  const { rights } = user
  if (rights === undefined) return known
  // A backend outside of the cluster has just been asked for what was not known.
  await new Promise<void>((settled) => rights.settle(settled))
  return all()
}
