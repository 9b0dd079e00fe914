/** The findings about shovels, federation links and federation policies. */
import { type Metadata, SHOVEL, suspensionOf } from '@warren/model'
import { policiesWithoutUpstream } from '@warren/shovel'
import type { Place } from '../node/node-control.ts'
import { linkBlockage, shovelBlockage } from '../shovels/blockage.ts'
import { linksIn, RESUME_COMMAND } from '../shovels/resume-links.ts'
import { firstRetired, retiredBrokerOf } from '../shovels/retired-brokers.ts'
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

/** The dynamic shovels and the upstreams that an import has suspended, or that connect to a retired broker. */
export function linkParameterFindings(metadata: Metadata): readonly Finding[] {
  return linksIn(metadata).flatMap((link) => {
    const object = {
      kind: link.component === SHOVEL ? 'shovel' : 'upstream',
      vhost: link.vhost,
      name: link.name,
    } as const
    const broker = retiredBrokerOf(metadata, link)
    const isSuspended = suspensionOf(metadata, link) === 'import'
    return [
      ...(isSuspended ? [findingOf('link_suspended', object, { command: RESUME_COMMAND })] : []),
      ...(broker === undefined ? [] : [findingOf('link_to_retired_broker', object, { broker })]),
    ]
  })
}

/** This node's static shovels that connect to a retired broker. */
export function staticShovelFindings({ app, node }: Place): readonly Finding[] {
  return app.shovels.list().flatMap(({ vhost, name, brokers = [] }) => {
    const broker = firstRetired(app.metadata, brokers)
    if (broker === undefined) return []
    return findingOf('link_to_retired_broker', { kind: 'shovel', vhost, name }, { broker, node: node.name })
  })
}

export function upstreamFindings(metadata: Metadata): readonly Finding[] {
  return policiesWithoutUpstream(metadata).map(({ vhost, name, ...facts }) =>
    findingOf('upstream_missing', { kind: 'policy', vhost, name }, facts),
  )
}
