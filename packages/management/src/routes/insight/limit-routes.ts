/** Limits of vhosts and users, with how much of each is used. */
import { limitUsages } from '@warren/operations'
import type { Call } from '../../endpoint/call.ts'
import { type Resources, SORT_QUERY, strictEndpoint } from '../../endpoint/endpoint.ts'
import { usersOf, vhostsOf } from '../../endpoint/lookups.ts'
import type { Reply } from '../../http/reply.ts'
import { selected } from '../../views/selection.ts'

const OF_VHOSTS = {
  GET: strictEndpoint('management', 'List virtual host limits and their usage', vhostLimits, { query: SORT_QUERY }),
}
const OF_USERS = {
  GET: strictEndpoint('administrator', 'List user limits and their usage', userLimits, { query: SORT_QUERY }),
}

export const LIMIT_ROUTES: Resources = {
  '/limits/vhosts': OF_VHOSTS,
  '/limits/vhosts/:vhost': OF_VHOSTS,
  '/limits/users': OF_USERS,
  '/limits/users/:user': OF_USERS,
}

async function vhostLimits(call: Call): Promise<Reply> {
  const { usages } = await limitUsages(call, 'vhost', vhostsOf(call))
  return selected(
    usages.map(({ name: vhost, limits, used }) => ({ vhost, limits, used })),
    call.query,
  )
}

async function userLimits(call: Call): Promise<Reply> {
  const { usages } = await limitUsages(call, 'user', usersOf(call))
  return selected(
    usages.map(({ name: user, limits, used }) => ({ user, limits, used })),
    call.query,
  )
}
