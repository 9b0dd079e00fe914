/** The shovels and federation links of all nodes: each runs on one. */
import type { Json, MemberRecord } from '@warren/model'
import { type FederationLinkStatus, NO_VHOST, type ShovelStatus } from '@warren/shovel'
import { PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'
import type { PeerQuery } from '../peers/peer-query.ts'

export type ListedShovel = ShovelStatus & { readonly node: string; readonly type: 'static' | 'dynamic' }
export type ListedLink = FederationLinkStatus & { readonly node: string }

/** By vhost and name. What runs on a node that does not answer is missing. */
export async function listShovels(place: Place): Promise<readonly ListedShovel[]> {
  const answers = await askAll(place, { kind: 'shovels' }, () => place.app.shovels.list())
  return answers
    .flatMap(({ member, answer }) =>
      Array.isArray(answer)
        ? (answer as readonly ShovelStatus[]).map(
            (one): ListedShovel => ({ ...one, node: member.name, type: one.vhost === NO_VHOST ? 'static' : 'dynamic' }),
          )
        : [],
    )
    .sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
}

/** False when it runs nowhere. */
export async function restartShovel(place: Place, vhost: string, name: string): Promise<boolean> {
  const here = (): boolean => place.app.shovels.restart(vhost, name)
  const answers = await askAll(place, { kind: 'restartShovel', vhost, name }, here)
  return answers.some(({ answer }) => answer === true)
}

/** As `listShovels`. */
export async function listFederationLinks(place: Place): Promise<readonly ListedLink[]> {
  const answers = await askAll(place, { kind: 'federationLinks' }, () => place.app.federationLinks.list())
  return answers
    .flatMap(({ member, answer }) =>
      Array.isArray(answer)
        ? (answer as readonly FederationLinkStatus[]).map((one) => ({ ...one, node: member.name }))
        : [],
    )
    .sort((one, other) => (`${one.vhost}\0${one.name}` < `${other.vhost}\0${other.name}` ? -1 : 1))
}

/** False when it runs nowhere. */
export async function restartFederationLink(place: Place, id: string): Promise<boolean> {
  const here = (): boolean => place.app.federationLinks.restart(id)
  const answers = await askAll(place, { kind: 'restartFederationLink', id }, here)
  return answers.some(({ answer }) => answer === true)
}

function keyOf({ vhost, name }: ShovelStatus): string {
  return `${vhost}\0${name}`
}

async function askAll(
  { node, app }: Place,
  query: PeerQuery,
  here: () => Json,
): Promise<readonly { readonly member: MemberRecord; readonly answer: Json | undefined }[]> {
  const running = [...app.metadata.members()].filter((member) => member.running)
  return Promise.all(
    running.map(async (member) => {
      if (member.id === node.id) return { member, answer: here() }
      const answer = await app.askPeer(member.id, query, PEER_TIMEOUT_MS)
      return { member, answer: answer.ok ? answer.value : undefined }
    }),
  )
}
