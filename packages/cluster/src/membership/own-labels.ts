/**
 * Keeps this node's zone, machine and tags in the metadata equal to its configuration. They are a command of their own
 * instead of a part of `nodeUp`, so that they take effect without a restart when their feature flag is enabled.
 */
import { flagFor, hasCapability, haveSameLabels } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'

export class OwnLabels {
  readonly #host: ClusterHost
  #isProposing = false
  #hasWarned = false

  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** Proposes the labels if the metadata has others. A failed proposal is repeated by the next call. */
  publish(): void {
    const { metadata, self, log } = this.#host
    const { id: node, zone, machine } = self
    const member = metadata.member(node)
    const { tags = [] } = self
    const hasTags = tags.length > 0 && hasCapability(metadata.featureFlags, 'storesNodeTags')
    const labels = { zone, machine, ...(hasTags && { tags }) }
    if (member === undefined || haveSameLabels(member, labels)) return
    if (!hasCapability(metadata.featureFlags, 'spreadsReplicas')) {
      if (!this.#hasWarned)
        log.warn('zone and machine ignored until a feature flag is enabled', { flag: flagFor('spreadsReplicas') })
      this.#hasWarned = true
      return
    }
    if (this.#isProposing) return
    this.#isProposing = true
    this.#host.propose({ kind: 'setFailureDomain', node, ...labels }, () => {
      this.#isProposing = false
    })
  }
}
