/** Describes what the loss of a zone or machine would cost. */

import { type Facts, factList, factNumber, factsBelow, factText, isFacts } from './facts.ts'

/** RabbitMQ does not have this section of `cluster_status`. It is shown only if a node has a zone or a machine. */
export function failureDomainSection(status: Facts): (readonly [string, readonly string[]])[] {
  const report = factsBelow(status, 'failure_domains')
  const lines = factList(report, 'domains').filter(isFacts).map(domainLine)
  const withoutZone = factList(report, 'nodes_without_zone')
  if (withoutZone.length > 0) lines.push(`Nodes without a zone: ${withoutZone.join(', ')}`)
  return lines.length === 0 ? [] : [['Failure domains', lines]]
}

function domainLine(domain: Facts): string {
  const isZone = domain['kind'] === 'zone'
  const zone = isZone || domain['zone'] === null ? '' : `, zone: ${factText(domain, 'zone')}`
  const [left, needed] = [factNumber(domain, 'disc_nodes_left'), factNumber(domain, 'disc_nodes_needed')]
  const facts = [
    `metadata quorum ${left < needed ? 'lost' : 'kept'} (disc nodes left: ${left}, needed: ${needed})`,
    `replicated queues unavailable: ${factNumber(domain, 'queues_unavailable')}`,
    `not confirming: ${factNumber(domain, 'queues_not_confirming')}`,
    `unreplicated queues: ${factNumber(domain, 'unreplicated_queues')}`,
  ]
  const subject = `${isZone ? 'Zone' : 'Machine'}: ${factText(domain, 'name')}${zone}`
  const status = domain['critical'] === true ? 'critical' : 'not critical'
  return `${subject}, status: ${status}, nodes: ${factList(domain, 'nodes').join(', ')}\n  If lost: ${facts.join(', ')}`
}
