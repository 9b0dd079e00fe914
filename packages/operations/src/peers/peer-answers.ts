/** What this node answers to another one's `PeerQuery`. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { assertNever, type QueueUid } from '@warren/kernel'
import type { Json } from '@warren/model'
import { ledFindings, nodeFindings } from '../findings/diagnosis.ts'
import { localListRows } from '../lists/live-columns.ts'
import { answerForgetDamaged, ledDamaged } from '../messages/damaged-messages.ts'
import { answerBodies } from '../messages/find-bodies.ts'
import { answerBody, answerHolders, answerMessages } from '../messages/look-at-messages.ts'
import { startMove } from '../moves/move-messages.ts'
import type { AppControl, LeaderStatistics, NodeControl } from '../node/node-control.ts'
import { heldHere } from '../queues/holders.ts'
import type { JobQuery, LinkQuery, PeerQuery } from './peer-query.ts'

/** Rejects when the application does not run here. */
export async function answerPeer(node: NodeControl, question: Json): Promise<Json> {
  const query = question as PeerQuery // Members send what is written in peer-query.ts; a newer kind fails below.
  const app = node.app()
  if (app === undefined) throw new Error(`the application on node ${node.name} is not running`)
  switch (query.kind) {
    case 'node':
      return node.snapshot()
    case 'move':
    case 'moveFirstMatching':
    case 'jobs':
    case 'stopJob':
      return answerJobs(app, query, node.name)
    case 'shovels':
    case 'carried':
    case 'federationLinks':
    case 'restartFederationLink':
    case 'restartShovel':
      return answerLinks(app, query)
    case 'settleTaken':
      return app.taken.settle(query.token, query.user, query.answer)
    case 'findings':
      return ledFindings(app, query.uid as QueueUid) // Looked up only, as below.
    case 'heldByConsumer':
      return heldHere(app, query.uid as QueueUid)
    case 'attention':
      return nodeFindings(app)
    case 'view':
      return app.view()
    case 'totals':
      return { ...app.totals() }
    case 'list':
      return localListRows({ node: node.name, app }, query)
    case 'queueStatistics':
      return localStatistics(app, query.uids, query.contents === true)
    case 'messages':
      return answerMessages(app, query)
    case 'messageBody':
      return answerBody(app, query)
    case 'bodies':
      return answerBodies(app, query)
    case 'holders':
      return answerHolders(app, query)
    case 'damaged':
      return ledDamaged(app)
    case 'forgetDamaged':
      return answerForgetDamaged(app, query.uid)
    case 'mirrorSync':
      return app.mirrorSync(query.uid as QueueUid, query.action) ?? null // Looked up only.
    case 'cookie':
      return node.cookie.take(query.step, query.sealed) ?? null
    case 'checkResources':
      return app.checkResources().then(() => null)
    case 'forgetLogins':
      app.forgetLogins()
      return null
    case 'closeConnection':
      return query.incarnation === app.incarnation && app.closeConnection(query.serial, query.reason)
    default:
      return assertNever(query)
  }
}

async function answerJobs(app: AppControl, query: JobQuery, node: string): Promise<Json> {
  if (query.kind === 'jobs') return app.jobs.list()
  return query.kind === 'stopJob' ? app.jobs.stop(query.id) : startMove(app, query, node)
}

/** Of shovels and federation links that run here. */
function answerLinks({ shovels, federationLinks }: AppControl, query: LinkQuery): Json {
  switch (query.kind) {
    case 'shovels':
      return shovels.list()
    case 'carried':
      return shovels.carried()
    case 'federationLinks':
      return federationLinks.list()
    case 'restartFederationLink':
      return federationLinks.restart(query.id)
    case 'restartShovel':
      return shovels.restart(query.vhost, query.name)
    default:
      return assertNever(query)
  }
}

/** Looked at without a pause: a few milliseconds. */
const QUEUES_AT_ONCE = 250

/** In the order of `uids`; null for a queue that is not led here. */
export async function localStatistics(
  app: AppControl,
  uids: readonly number[],
  contents: boolean,
): Promise<(StatisticsJson | null)[]> {
  const found: (StatisticsJson | null)[] = []
  for (let at = 0; at < uids.length; at += QUEUES_AT_ONCE) {
    if (at > 0) await nextTurn() // Clients and heartbeats come in between.
    const batch = uids.slice(at, at + QUEUES_AT_ONCE)
    // Looked up only.
    found.push(
      ...(await Promise.all(batch.map(async (uid) => (await app.queueStatistics(uid as QueueUid, contents)) ?? null))),
    )
  }
  return found
}

/** They are numbers only, so they travel as they are. */
export type StatisticsJson = { readonly [Field in keyof LeaderStatistics]: LeaderStatistics[Field] }
