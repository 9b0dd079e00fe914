/** The zone and machine of a node, and the automatic rebuilding of replicas. */
import { fail, ok } from '@warren/kernel'
import { duration } from '../values/amount.ts'
import { type FamilyValue, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, type SettingType, text, wholeNumber, withWords } from '../values/setting-type.ts'

/** The longest name of a Kubernetes node, and of a host in DNS. */
const LABEL_LENGTH_MAX = 253
/** Far more than the levels of failure domains that a site has. Every node stores the tags of all members. */
const PLACEMENT_TAGS_MAX = 64
const YEAR_SECONDS = 365 * 86_400
const RECONCILIATION = 'quorum_queue.continuous_membership_reconciliation'

function label(example: string): SettingType<string> {
  return {
    right: `1 to ${LABEL_LENGTH_MAX} letters, digits and the characters . _ - : /`,
    example,
    parse(text) {
      if (text.length > LABEL_LENGTH_MAX) return fail(`longer than ${LABEL_LENGTH_MAX} characters`)
      return /^[\w.:/-]+$/.test(text) ? ok(text) : fail('not a valid name')
    },
  }
}

export const FAILURE_DOMAIN_SETTINGS = {
  zone: optional({
    key: 'node.zone',
    type: label('eu-west-1a'),
    defaultText: 'none; the machine counts as a zone of its own',
    text: 'The availability zone, room or rack of this node. The replicas of a queue are spread over zones.',
    flag: '--zone <name>',
    environment: ['WARREN_ZONE'],
  }),
  placementTag: optional({
    key: 'quorum_queue.member_placement_tag',
    type: text('the name of a node tag', 'az'),
    isLenient: true,
    text: 'The tag in `node_tags` whose value is the zone of this node, unless `node.zone` is set.',
  }),
  machine: optional({
    key: 'node.machine',
    type: label('host-1'),
    defaultText: 'none; the node counts as a machine of its own',
    text: 'The machine on which this node runs. Within a zone, the replicas of a queue are spread over machines.',
    flag: '--machine <name>',
    environment: ['WARREN_MACHINE'],
  }),
  rebuildAfterSeconds: optional<number | undefined>({
    key: 'replicas.rebuild_after',
    type: withWords<number | undefined>(duration('s', 1, YEAR_SECONDS, 1800), { never: undefined }),
    defaultText: 'never',
    text: 'Time after which the replicas of quorum queues and streams on a node that is down are rebuilt on other nodes. The value of the metadata leader applies, so set the same value on all nodes.',
  }),
  isReconciling: single({
    key: `${RECONCILIATION}.enabled`,
    type: BOOLEAN,
    default: false,
    text: "Whether the next key applies. A queue's own `x-quorum-target-group-size` or `target-group-size` always applies.",
  }),
  targetGroupSize: optional({
    key: `${RECONCILIATION}.target_group_size`,
    type: wholeNumber(1, 255, 3),
    text: 'The number of replicas to which every quorum queue grows when nodes are available. Set the same value on all nodes.',
  }),
}

/** The tags that a queue's `member-placement-tag` can name, ordered by name. A long tag is a description, not a label. */
export function placementTagsOf({
  nodeTags,
}: {
  readonly nodeTags: FamilyValue<string>
}): readonly { readonly name: string; readonly value: string }[] {
  return [...(nodeTags ?? [])]
    .map(([name, value]) => ({ name, value }))
    .filter(({ name, value }) => name.length <= LABEL_LENGTH_MAX && value.length <= LABEL_LENGTH_MAX)
    .sort((left, right) => (left.name < right.name ? -1 : 1))
    .slice(0, PLACEMENT_TAGS_MAX)
}

export function zoneOf(
  {
    zone,
    placementTag,
    nodeTags,
  }: ValuesOf<typeof FAILURE_DOMAIN_SETTINGS> & { readonly nodeTags: FamilyValue<string> },
  warnings: string[],
): string | undefined {
  if (zone !== undefined || placementTag === undefined) return zone
  const { type } = FAILURE_DOMAIN_SETTINGS.zone
  const tagged = type.parse(nodeTags?.get(placementTag) ?? '')
  if (tagged.ok) return tagged.value
  warnings.push(
    `quorum_queue.member_placement_tag: this node has no zone. Set node_tags.${placementTag} to ${type.right}`,
  )
  return undefined
}
