/** The findings about shovels, federation links and federation policies. */
import type { Metadata } from '@warren/model'
import { policiesWithoutUpstream } from '@warren/shovel'
import type { Place } from '../node/node-control.ts'
import { linkBlockage, shovelBlockage } from '../shovels/blockage.ts'
import { type Finding, findingOf } from './finding.ts'

/** This node's shovels that have failed, or that cannot deliver. */
export function shovelFindings({ app, node }: Place): readonly Finding[] {
  return app.shovels.list().flatMap((shovel) => {
    const problem = shovel.state === 'terminated' ? shovel : shovelBlockage(shovel)
    if (problem === undefined) return []
    const { state, reason, sinceMs } = problem
    const object = { kind: 'shovel', vhost: shovel.vhost, name: shovel.name } as const
    return findingOf('shovel_down', object, { state, reason, node: node.name }, sinceMs)
  })
}

/** This node's shovels whose source has refused the queue that would keep their messages, or its arguments. */
export function shovelQueueFindings({ app, node }: Place): readonly Finding[] {
  return app.shovels.list().flatMap(({ vhost, name, backlogProblem: problem }) => {
    if (problem === undefined) return []
    const facts = { temporary: problem.isTemporary, reason: problem.reason, node: node.name }
    return findingOf('shovel_queue_refused', { kind: 'shovel', vhost, name }, facts)
  })
}

/** This node's federation links that have failed, or that cannot deliver. */
export function linkFindings({ app, node }: Place): readonly Finding[] {
  return app.federationLinks.list().flatMap((link) => {
    const problem = link.state === 'error' ? link : linkBlockage(link)
    if (problem === undefined) return []
    const { state, reason, sinceMs } = problem
    const { kind, vhost, name, upstream } = link
    const facts = { type: kind, upstream, state, reason, node: node.name }
    return findingOf('link_down', { kind: 'link', vhost, name }, facts, sinceMs)
  })
}

export function upstreamFindings(metadata: Metadata): readonly Finding[] {
  return policiesWithoutUpstream(metadata).map(({ vhost, name, ...facts }) =>
    findingOf('upstream_missing', { kind: 'policy', vhost, name }, facts),
  )
}
