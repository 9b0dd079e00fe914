/** Mutes and unmutes a finding about one object, for the whole cluster. */

import { present, type QueueName, type VhostName } from '@warren/kernel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { defineAction, refusal } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { VHOST } from '../registry/fields.ts'
import { proposeAll } from '../registry/run-action.ts'
import { listFederationLinks, listShovels } from '../shovels/cluster-shovels.ts'
import { linksIn } from '../shovels/resume-links.ts'
import { seesObject } from './diagnosis.ts'
import { type FindingType, findingCode } from './finding.ts'
import { muteName, mutesIn } from './mutes.ts'

/** Mutes are replicated metadata, and outlive the objects that they name. */
const MUTES_MAX = 1_000
/** Alarms and a lost quorum affect every client, so they cannot be muted. */
const MUTABLE_TYPES = [
  'queue_unavailable',
  'replicas_out_of_sync',
  'damaged',
  'dead_letters_blocked',
  'dead_letters_growing',
  'messages_discarded',
  'unroutable_retained',
  'publishes_nacked',
  'publishes_waiting',
  'no_consumers',
  'stuck',
  'redelivery_loop',
  'slow_consumers',
  'consumer_timeout_near',
  'missed_heartbeats',
  'old_transaction',
  'commits_blocked',
  'node_down',
  'node_degraded',
  'node_stalled',
  'node_busy',
  'duplicate_node',
  'partition',
  'under_replicated',
  'sync_paused',
  'zone_critical',
  'no_zone',
  'too_few_disc_nodes',
  'no_witness',
  'upgrade_unfinished',
  'paused',
  'policy_discards_messages',
  'shovel_down',
  'shovel_queue_full',
  'shovel_queue_refused',
  'link_down',
  'upstream_missing',
  'link_suspended',
  'link_to_retired_broker',
  'standby_lagging',
  'standby_incomplete',
  'switchover_stuck',
  'kept_messages',
  'certificate_expiring',
  'clock_skew',
  'future_timestamps',
  'setting_differs',
] as const

type MuteSubject =
  | 'queue'
  | 'node'
  | 'zone'
  | 'site'
  | 'cluster'
  | 'setting'
  | 'policy'
  | 'shovel'
  | 'federation link'
  | 'shovel or upstream'

/** The other mutable findings are about queues. */
const MUTE_SUBJECTS: Partial<Record<FindingType, MuteSubject>> = {
  shovel_down: 'shovel',
  shovel_queue_refused: 'shovel',
  link_down: 'federation link',
  upstream_missing: 'policy',
  link_suspended: 'shovel or upstream',
  link_to_retired_broker: 'shovel or upstream',
  node_down: 'node',
  node_degraded: 'node',
  sync_paused: 'node',
  node_stalled: 'node',
  node_busy: 'node',
  duplicate_node: 'node',
  partition: 'node',
  no_zone: 'node',
  kept_messages: 'node',
  certificate_expiring: 'node',
  clock_skew: 'node',
  setting_differs: 'setting',
  zone_critical: 'zone',
  too_few_disc_nodes: 'cluster',
  no_witness: 'cluster',
  upgrade_unfinished: 'cluster',
  standby_lagging: 'site',
  standby_incomplete: 'site',
  switchover_stuck: 'site',
}

const FINDING_ARGUMENTS = [
  { name: 'code', text: 'Type or code of the finding, as shown by list_findings' },
  {
    name: 'name',
    text: 'Name of the queue, node, zone, site, cluster, setting, policy, shovel or federation link, as shown by list_findings',
  },
] as const

export const muteFinding = defineAction({
  name: 'muteFinding',
  summary: 'Mute or unmute a finding',
  input: z.object({
    code: z.enum([...MUTABLE_TYPES.map(findingCode), ...MUTABLE_TYPES]).describe('The type or the code of the finding'),
    name: z
      .string()
      .describe(
        'The name of the queue, node, zone, site, cluster, policy, shovel or federation link that the finding is about',
      ),
    vhost: VHOST.default('/' as VhostName).describe('The virtual host of a queue, policy, shovel or federation link'),
    muted: z.boolean(),
  }),
  destroys: false,
  permission: { tag: 'policymaker' },
  async run(context, { code: given, name, vhost, muted }) {
    const { app, user } = context
    const type = present(MUTABLE_TYPES.find((one) => one === given || findingCode(one) === given))
    // Nodes of every version look a mute up by its code.
    const code = findingCode(type)
    const subject = MUTE_SUBJECTS[type] ?? 'queue'
    const isForTenants = subject === 'queue' || subject === 'policy'
    const hasVhost = isForTenants || ['shovel', 'federation link', 'shovel or upstream'].includes(subject)
    const seesSubject = user === undefined || isForTenants || user.isMonitor
    const isVisible = seesSubject && (!hasVhost || seesObject({ vhost }, (one) => user?.seesVhost(one) ?? true))
    const object = await objectNamed(context, subject, { vhost, name })
    // The mute of a deleted object can still be removed.
    if (!isVisible || (muted && object === undefined))
      return refusal('missing', `no ${subject} '${name}'${hasVhost ? ` in vhost '${vhost}'` : ''}`)
    const parameterOf = (name: string) =>
      ({ component: '', vhost: '', name: muteName(code, hasVhost ? { vhost, name } : { name }) }) as const
    // `name` may be a former name of the queue. Findings have its current name, and an earlier mute may have either.
    const parameter = parameterOf(object?.name ?? name)
    if (!muted) {
      const keys = object === undefined || object.name === name ? [parameter] : [parameter, parameterOf(name)]
      return proposeAll(
        context,
        keys.map((key) => ({ kind: 'clearParameter', ...key })),
      )
    }
    const mutes = mutesIn(app.metadata)
    if (mutes.length >= MUTES_MAX && !mutes.some((mute) => mute.name === parameter.name))
      return refusal('rejected', `at most ${MUTES_MAX} findings can be muted: unmute some first`)
    return proposeAll(context, [{ kind: 'setParameter', ...parameter, value: JSON.stringify(code) }])
  },
  route: { at: 'PUT /findings/mute', section: 'Troubleshooting' },
  commands: [
    {
      name: 'mute_finding',
      section: MONITORING,
      summary: 'Hides a finding on all nodes until it is unmuted',
      arguments: FINDING_ARGUMENTS,
      fixed: { muted: true },
      banner: "Muting finding <code> for '<name>' ...",
      catchesUp: true,
    },
    {
      name: 'unmute_finding',
      section: MONITORING,
      summary: 'Shows a muted finding again',
      arguments: FINDING_ARGUMENTS,
      fixed: { muted: false },
      banner: "Unmuting finding <code> for '<name>' ...",
      catchesUp: true,
    },
  ],
})

async function objectNamed(
  place: Place,
  subject: MuteSubject,
  { vhost, name }: { readonly vhost: VhostName; readonly name: string },
): Promise<{ readonly name: string } | undefined> {
  const { metadata } = place.app
  if (subject === 'queue') return metadata.queue(vhost, name as QueueName) // The name is only looked up.
  if (subject === 'policy') return [...metadata.policies(vhost)].find((policy) => policy.name === name)
  if (subject === 'node') return [...metadata.allMembers()].find((member) => member.name === name)
  if (subject === 'site') return [...metadata.allMembers()].some(({ site }) => site === name) ? { name } : undefined
  if (subject === 'cluster') return metadata.clusterName === name ? { name } : undefined
  if (subject === 'setting')
    return place.node.snapshot().differingSettings.some(({ setting }) => setting === name) ? { name } : undefined
  if (subject === 'zone')
    return [...metadata.members()].some(({ zone, machine }) => (zone ?? machine) === name) ? { name } : undefined
  if (subject === 'shovel or upstream') {
    const stored = linksIn(metadata).find((link) => link.vhost === vhost && link.name === name)
    if (stored !== undefined) return stored
  }
  const running = subject === 'federation link' ? await listFederationLinks(place) : await listShovels(place)
  return running.find((one) => one.vhost === vhost && one.name === name)
}
