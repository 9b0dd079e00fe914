/** The shovels and federation links of the cluster. Each runs on one node. */

import type { VhostName } from '@warren/kernel'
import { ok } from '@warren/kernel'
import { suspensionOf } from '@warren/model'
import { type FederationLinkStatus, NO_VHOST, SHOVEL, type ShovelStatus } from '@warren/shovel'
import { z } from 'zod'
import { visibleEffects } from '../effects/command-effects.ts'
import { shovelStopEffects, shovelsOnNode } from '../effects/shovel-effects.ts'
import { nodeFields } from '../node/group-view.ts'
import type { Place } from '../node/node-control.ts'
import { type ActionContext, defineAction, type Outcome, refusal, seesVhost } from '../registry/action.ts'
import { combinedEffects } from '../registry/effects.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { VHOST } from '../registry/fields.ts'
import { type NodeAnswers, runOnAllNodes } from '../registry/run-action.ts'
import { linkBlockage } from './blockage.ts'

export type ListedShovel = ShovelStatus & { readonly node: string; readonly type: 'static' | 'dynamic' }
export type ListedLink = FederationLinkStatus & { readonly node: string }

export const linksOnNode = defineAction({
  name: 'federationLinks',
  summary: "List a node's federation links",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.federationLinks.list()),
})

/** The result is true on the node that runs the shovel. */
export const restartShovelOnNode = defineAction({
  name: 'restartShovel',
  summary: 'Restart a shovel',
  input: z.object({ vhost: z.string(), name: z.string() }),
  destroys: 'asStep',
  permission: { tag: 'policymaker' },
  runsOn: 'allNodes',
  run: ({ app }, { vhost, name }) => ok(app.shovels.restart(vhost, name)),
})

/** The result is true on the node that runs the link. */
export const restartLinkOnNode = defineAction({
  name: 'restartFederationLink',
  summary: 'Restart a federation link',
  input: z.object({ id: z.string() }),
  destroys: false,
  permission: { tag: 'policymaker' },
  runsOn: 'allNodes',
  run: ({ app }, { id }) => ok(app.federationLinks.restart(id)),
})

const IN_VHOST = z.object({ vhost: VHOST.optional() })

/** As in RabbitMQ, static shovels belong to no virtual host and only administrators see them. */
export const shovelStatus = defineAction({
  name: 'shovelStatus',
  summary: 'List shovels',
  input: IN_VHOST,
  destroys: false,
  permission: { tag: 'monitoring' },
  async run(context, { vhost }) {
    const showsStatic = vhost === undefined && context.user?.isAdministrator !== false
    const shovels = await listShovels(context)
    return ok(shovels.filter((one) => (one.type === 'static' ? showsStatic : isSelected(context, one, vhost))))
  },
  commands: [
    {
      name: 'shovel_status',
      section: MONITORING,
      summary: 'Displays the shovels of all nodes, with the termination reason of those that are not running',
      fixed: { vhost: undefined },
      banner: 'Shovel status on node {node}',
      output: {
        kind: 'list',
        preset:
          'name vhost type state source source_protocol source_queue source_exchange source_exchange_key destination destination_protocol destination_queue destination_exchange destination_exchange_key termination_reason last_changed node',
        rows: (shovels) => ({ rows: shovels.map(shovelRow) }),
      },
      catchesUp: true,
    },
  ],
})

export const federationStatus = defineAction({
  name: 'federationStatus',
  summary: 'List federation links',
  input: IN_VHOST.extend({ onlyDown: z.boolean().default(false) }),
  destroys: false,
  permission: { tag: 'monitoring' },
  async run(context, { vhost, onlyDown }) {
    const links = await listFederationLinks(context)
    const isDown = ({ state }: ListedLink): boolean => state === 'error' || state === 'suspended'
    return ok(links.filter((link) => isSelected(context, link, vhost) && (!onlyDown || isDown(link))))
  },
  commands: [
    {
      name: 'federation_status',
      section: MONITORING,
      summary: 'Displays the federation links of all nodes',
      options: [{ flags: '--only-down', text: 'only links which are not running' }],
      fixed: { vhost: undefined },
      output: {
        kind: 'list',
        preset:
          'id status type vhost upstream uri exchange upstream_exchange queue upstream_queue consumer_tag error last_changed node',
        rows: (links) => ({ rows: links.map(linkRow) }),
      },
      catchesUp: true,
    },
  ],
})

function isSelected(context: ActionContext, { vhost }: { readonly vhost: string }, wanted = vhost): boolean {
  return vhost === wanted && seesVhost(context, vhost)
}

export const restartShovel = defineAction({
  name: 'restartClusterShovel',
  summary: 'Restart a shovel',
  input: restartShovelOnNode.input,
  destroys: true,
  permission: { tag: 'policymaker' },
  async run(place, shovel) {
    if (suspensionOf(place.app.metadata, { component: SHOVEL, ...shovel }) !== undefined) return suspended('shovel')
    const { answers } = await runOnAllNodes(place, restartShovelOnNode, shovel)
    return answers.some(({ value }) => value) ? ok(null) : refusal('missing', noShovelText(place, shovel.vhost))
  },
  async dryRun(context, { vhost, name }) {
    const shovel = context.app.metadata.parameter({ component: SHOVEL, vhost: vhost as VhostName, name }) // Only looked up.
    if (shovel === undefined) return refusal('missing', noShovelText(context, vhost))
    if (suspensionOf(context.app.metadata, shovel) !== undefined) return suspended('shovel')
    return ok(visibleEffects(context, combinedEffects(await shovelStopEffects(context, [shovel]))))
  },
  commands: [
    {
      name: 'restart_shovel',
      section: 'Operations',
      summary: 'Restarts a shovel',
      arguments: [{ name: 'name', text: 'Name of the shovel' }],
      banner: 'Restarting dynamic Shovel <name> in virtual host {vhost} on node {node}',
    },
  ],
})

function suspended(kind: 'shovel' | 'upstream'): Outcome<never> {
  return refusal('rejected', `the ${kind} is suspended: start it with 'ctl resume_link'`)
}

/** RabbitMQ's text. */
export function noShovelText({ node }: Place, vhost: string): string {
  return `Shovel with the given name was not found on the target node '${node.name}' and / or virtual host '${vhost}'`
}

/** With `vhost`, the link must be in that vhost. */
export const restartFederationLink = defineAction({
  name: 'restartClusterLink',
  summary: 'Restart a federation link',
  input: IN_VHOST.extend({ id: z.string() }),
  destroys: false,
  permission: { tag: 'policymaker' },
  async run(place, { id, vhost }) {
    const absent = refusal('missing', 'Link with the given ID was not found')
    const link = (await listFederationLinks(place)).find((one) => one.id === id)
    if (vhost !== undefined && link?.vhost !== vhost) return absent
    if (link?.state === 'suspended') return suspended('upstream')
    const { answers } = await runOnAllNodes(place, restartLinkOnNode, { id })
    return answers.some(({ value }) => value) ? ok(null) : absent
  },
  commands: [
    {
      name: 'restart_federation_link',
      section: 'Operations',
      summary: 'Restarts a federation link',
      arguments: [{ name: 'id', text: 'Link id, as federation_status shows it' }],
      fixed: { vhost: undefined },
      banner: 'Restarting federation link <id> on node {node}',
    },
  ],
})

/** Without the shovels of a node that does not respond. */
export async function listShovels(place: Place): Promise<readonly ListedShovel[]> {
  const shovels = byVhostAndName(await runOnAllNodes(place, shovelsOnNode, {}))
  return shovels.map((shovel) => ({ ...shovel, type: shovel.vhost === NO_VHOST ? 'static' : 'dynamic' }))
}

export async function listFederationLinks(place: Place): Promise<readonly ListedLink[]> {
  return byVhostAndName(await runOnAllNodes(place, linksOnNode, {}))
}

function byVhostAndName<Item extends { readonly vhost: string; readonly name: string }>({
  answers,
}: NodeAnswers<readonly Item[]>): readonly (Item & { readonly node: string })[] {
  return answers
    .flatMap(({ member, value }) => value.map((item) => ({ ...item, node: nodeFields(member).node })))
    .sort((one, other) => (`${one.vhost}\0${one.name}` < `${other.vhost}\0${other.name}` ? -1 : 1))
}

/** Uses RabbitMQ's columns. */
function shovelRow(shovel: ListedShovel) {
  const protocolOf = (address: string | undefined): string => {
    if (shovel.state !== 'running') return ''
    return address === undefined ? 'amqp091' : 'amqp10'
  }
  return {
    name: shovel.name,
    vhost: shovel.vhost,
    type: shovel.type,
    state: shovel.state,
    node: shovel.node,
    source: shovel.source ?? '',
    source_protocol: protocolOf(shovel.sourceAddress),
    source_queue: shovel.sourceQueue ?? shovel.sourceAddress ?? '',
    source_exchange: shovel.sourceExchange ?? '',
    source_exchange_key: shovel.sourceExchangeKey ?? '',
    destination: shovel.destination ?? '',
    destination_protocol: protocolOf(shovel.destinationAddress),
    destination_queue: shovel.destinationQueue ?? shovel.destinationAddress ?? '',
    destination_exchange: shovel.destinationExchange ?? '',
    destination_exchange_key: shovel.destinationExchangeKey ?? '',
    termination_reason: shovel.reason ?? '',
    last_changed: new Date(shovel.sinceMs).toISOString().slice(0, 19).replace('T', ' '),
  }
}

/** Uses RabbitMQ's columns. */
function linkRow(link: ListedLink) {
  const isQueue = link.kind === 'queue'
  return {
    id: link.id,
    status: link.state,
    type: link.kind,
    vhost: link.vhost,
    upstream: link.upstream,
    uri: link.uri,
    exchange: isQueue ? '' : link.name,
    upstream_exchange: isQueue ? '' : link.upstreamName,
    queue: isQueue ? link.name : '',
    upstream_queue: isQueue ? link.upstreamName : '',
    consumer_tag: isQueue ? link.consumerTag : '',
    error: link.reason ?? linkBlockage(link)?.reason ?? '',
    last_changed: new Date(link.sinceMs).toISOString().slice(0, 19).replace('T', ' '),
    node: link.node,
  }
}
