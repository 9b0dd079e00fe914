/** The cluster's name, its tie-breaker and its feature flags. */

import { ok } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, FEATURE_FLAGS, type FeatureFlag, type Metadata, tieBreakerRecord } from '@warren/model'
import { z } from 'zod'
import { defineAction, refusal } from '../registry/action.ts'

/** A flag is `unavailable` if the version of some member does not support it. */
export type FeatureFlagFacts = FeatureFlag & { readonly state: 'enabled' | 'disabled' | 'unavailable' }

/** Clients such as NServiceBus do not start without this flag. It is always listed as enabled. */
const COMPATIBILITY_FLAG: FeatureFlagFacts = {
  name: 'stream_queue',
  description: 'Listed for clients that require this flag; streams need the flag named streams',
  stability: 'stable',
  commands: [],
  state: 'enabled',
}

export const setClusterName = defineAction({
  name: 'setClusterName',
  summary: 'Set the cluster name',
  input: z.object({ name: z.string() }),
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ app }, { name }) => app.propose({ kind: 'setClusterName', name }),
  commands: [
    {
      name: 'set_cluster_name',
      section: 'Configuration and Environment',
      summary: 'Sets the cluster name',
      arguments: [{ name: 'name', text: 'New name of the cluster' }],
      banner: 'Setting cluster name to <name> ...',
    },
  ],
})

/** The choice applies whenever the node is one of two disc nodes without a witness. */
export const setTieBreaker = defineAction({
  name: 'setTieBreaker',
  summary: 'Choose the disc node that continues when two disc nodes lose contact',
  input: z.object({ node: z.string() }),
  destroys: false,
  permission: { tag: 'administrator' },
  async run({ app }, { node }) {
    const member = [...app.metadata.members()].find(({ name }) => name === node)
    if (member === undefined) return refusal('invalid', `node '${node}' is not a member of the primary site`)
    if (member.role !== 'disc')
      return refusal('invalid', `node '${node}' is a ram node: the tie-breaker must be a disc node`)
    return app.propose(tieBreakerRecord(member.name))
  },
  commands: [
    {
      name: 'set_tie_breaker',
      section: 'Cluster',
      summary: 'Chooses the disc node that continues when two disc nodes without a witness lose contact',
      arguments: [{ name: 'node', text: 'Full name of a disc node, as shown by cluster_status' }],
      banner: 'Making <node> the tie-breaker ...',
    },
  ],
})

/** `all` enables the flags in their order, and stops at the first that cannot be enabled. */
export const enableFeatureFlag = defineAction({
  name: 'enableFeatureFlag',
  summary: 'Enable a feature flag, or all',
  input: z.object({ name: z.string() }),
  destroys: false,
  permission: { tag: 'administrator' },
  async run({ app, log }, { name }) {
    if (name === COMPATIBILITY_FLAG.name) return ok(undefined)
    if (name !== 'all' && !FEATURE_FLAG_NAMES.includes(name)) return refusal('invalid', 'unsupported')
    for (const flag of name === 'all' ? FEATURE_FLAG_NAMES : [name]) {
      const outcome = await app.propose({ kind: 'enableFeatureFlag', name: flag })
      if (!outcome.ok) {
        log?.warn('feature flag cannot be enabled', { flag, ...outcome.error })
        return outcome
      }
      if (outcome.value.changed) log?.info('feature flag enabled', { flag })
    }
    return ok(undefined)
  },
  commands: [
    {
      name: 'enable_feature_flag',
      section: 'Feature flags',
      summary:
        'Enables a feature flag, or all that the target node supports, once every node of the cluster supports them',
      usage: '<all | feature_flag>',
      arguments: [
        {
          name: 'feature_flag',
          text: 'name of the feature flag to enable, or "all" to enable all supported flags',
          field: 'name',
        },
      ],
      refusesEmpty: 'feature_flag',
    },
  ],
})

export const listFeatureFlags = defineAction({
  name: 'listFeatureFlags',
  summary: 'List feature flags',
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ app }) =>
    ok(
      featureFlagFacts(app.metadata).map(({ name, state, stability, description }) => ({
        name,
        state,
        stability,
        provided_by: 'warren',
        desc: description,
        doc_url: '',
      })),
    ),
  commands: [
    {
      name: 'list_feature_flags',
      section: 'Feature flags',
      summary: 'Lists feature flags',
      usage: '[<column> ...] [--timeout <timeout>]',
      banner: 'Listing feature flags ...',
      output: {
        kind: 'list',
        preset: 'name state',
        columns: 'name state stability provided_by desc doc_url',
        kinds: { state: 'atom', stability: 'atom', provided_by: 'atom' },
      },
      catchesUp: 'orWarns',
    },
  ],
})

/** Sorted by name. */
function featureFlagFacts(metadata: Metadata): readonly FeatureFlagFacts[] {
  const facts: FeatureFlagFacts[] = FEATURE_FLAGS.map((flag) => ({ ...flag, state: stateOf(flag.name, metadata) }))
  facts.push(COMPATIBILITY_FLAG)
  return facts.sort((left, right) => (left.name < right.name ? -1 : 1))
}

function stateOf(name: string, metadata: Metadata): FeatureFlagFacts['state'] {
  if (metadata.featureFlags.has(name)) return 'enabled'
  for (const member of metadata.allMembers()) if (!member.featureFlags.includes(name)) return 'unavailable'
  return 'disabled'
}
