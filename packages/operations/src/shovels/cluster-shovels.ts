/** The shovels and federation links of the cluster. Each runs on one node. */

import { ok } from '@warren/kernel'
import { type FederationLinkStatus, NO_VHOST, type ShovelStatus } from '@warren/shovel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { type NodeAnswers, runOnAllNodes } from '../registry/run-action.ts'

export type ListedShovel = ShovelStatus & { readonly node: string; readonly type: 'static' | 'dynamic' }
export type ListedLink = FederationLinkStatus & { readonly node: string }

export const shovelsOnNode = defineAction({
  name: 'shovels',
  summary: "List a node's shovels",
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.shovels.list()),
})

export const linksOnNode = defineAction({
  name: 'federationLinks',
  summary: "List a node's federation links",
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.federationLinks.list()),
})

/** The result is true on the node that runs the shovel. */
export const restartShovel = defineAction({
  name: 'restartShovel',
  summary: 'Restart a shovel',
  input: z.object({ vhost: z.string(), name: z.string() }),
  permission: { tag: 'policymaker' },
  runsOn: 'allNodes',
  run: ({ app }, { vhost, name }) => ok(app.shovels.restart(vhost, name)),
})

/** The result is true on the node that runs the link. */
export const restartFederationLink = defineAction({
  name: 'restartFederationLink',
  summary: 'Restart a federation link',
  input: z.object({ id: z.string() }),
  permission: { tag: 'policymaker' },
  runsOn: 'allNodes',
  run: ({ app }, { id }) => ok(app.federationLinks.restart(id)),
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
    .flatMap(({ member, value }) => value.map((item) => ({ ...item, node: member.name })))
    .sort((one, other) => (`${one.vhost}\0${one.name}` < `${other.vhost}\0${other.name}` ? -1 : 1))
}
