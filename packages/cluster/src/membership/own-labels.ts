/** Keeps this node's zone, machine and tags in the metadata equal to its configuration. */
import { haveSameLabels } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'

export class OwnLabels {
  readonly #host: ClusterHost
  #isProposing = false

  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** Proposes the labels if the metadata has others. A failed proposal is repeated by the next call. */
  publish(): void {
    const { metadata, self } = this.#host
    const { id: node, zone, machine } = self
    const member = metadata.member(node)
    const { tags = [] } = self
    const labels = { zone, machine, ...(tags.length > 0 && { tags }) }
    if (member === undefined || haveSameLabels(member, labels)) return
    if (this.#isProposing) return
    this.#isProposing = true
    this.#host.propose({ kind: 'setFailureDomain', node, ...labels }, () => {
      this.#isProposing = false
    })
  }
}
