/** Tells the console that its user, their tags or their permissions have changed, without a request of its own. */
import { createHash } from 'node:crypto'
import { mayEnter } from '@warren/auth'
import type { Metadata } from '@warren/model'
import { topicPatternsOf } from '@warren/operations'
import type { Caller } from './caller.ts'

/** Every authenticated response to the console has this header. */
export const ACCESS_HEADER = 'x-warren-access'

/** The same on every node, because the console may reach them through a load balancer. */
export function accessDigest(metadata: Metadata, { user }: Caller): string {
  const vhosts = Array.from(metadata.vhosts(), ({ name }) => name).filter((name) => mayEnter(metadata, user, name))
  const topicPatternsIn = topicPatternsOf(metadata, user.name)
  const permissions = vhosts.sort().map((vhost) => {
    const permission = metadata.permission(user.name, vhost)
    return [vhost, permission?.configure, permission?.write, permission?.read, topicPatternsIn(vhost)]
  })
  return createHash('sha256')
    .update(JSON.stringify([user.name, user.tags, permissions]))
    .digest('base64url')
}
