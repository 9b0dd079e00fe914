/** Messages that were damaged on disk. */
import { forgetDamaged, listDamaged } from '@warren/operations'
import { strictActionEndpoint } from '../../endpoint/action-endpoint.ts'
import type { Call } from '../../endpoint/call.ts'
import { type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { queueOf, vhostsOf } from '../../endpoint/lookups.ts'
import { list, type Reply } from '../../http/reply.ts'

export const DAMAGE_ROUTES: Resources = {
  '/damaged-messages': { GET: strictEndpoint('management', 'List messages damaged on disk', all) },
  '/damaged-messages/:vhost/:name': {
    GET: strictEndpoint('management', 'List the damaged messages of a queue', ofQueue),
    DELETE: strictActionEndpoint(forgetDamaged),
  },
}

async function all(call: Call): Promise<Reply> {
  const vhosts = new Set<unknown>(vhostsOf(call))
  const { rows } = await listDamaged(call)
  return list(rows.filter(({ vhost }) => vhosts.has(vhost)))
}

async function ofQueue(call: Call): Promise<Reply> {
  const { vhost, name } = queueOf(call)
  const { rows } = await listDamaged(call)
  return list(rows.filter((row) => row['vhost'] === vhost && row['queue'] === name))
}
