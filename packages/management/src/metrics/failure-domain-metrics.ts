/** What the loss of each zone and machine would cost. Every node reports the same series for the whole cluster. */
import type { FailureDomain, FailureDomains } from '@warren/operations'
import { labelText, metrics, tableLines } from './exposition.ts'

const METRICS = metrics<FailureDomain>('gauge', {
  failure_domain_critical: [
    'is 1 if the loss of the zone or machine would cost the metadata quorum or stop a replicated queue',
    ({ critical }) => Number(critical),
  ],
  failure_domain_quorum_critical: [
    'is 1 if the loss of the zone or machine would cost the metadata quorum',
    (domain) => Number(domain.disc_nodes_left < domain.disc_nodes_needed),
  ],
  failure_domain_queues_at_risk: [
    'Replicated queues and streams that the loss of the zone or machine would stop',
    (domain) => domain.queues_unavailable + domain.queues_not_confirming,
  ],
})

export function failureDomainLines(prefix: string, { domains }: FailureDomains): Iterable<string> {
  const subjects = domains.map((subject) => {
    const { kind, name, zone } = subject
    return { labels: labelText({ kind, zone: zone ?? '', machine: kind === 'machine' ? name : '' }), subject }
  })
  return tableLines(prefix, METRICS, subjects)
}
