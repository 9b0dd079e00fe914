/** The commands on a node's version, memory use and certificates. */

import { type Facts, factList, factNumber, factsBelow, factText, isFacts } from '../../output/facts.ts'
import { showAmount, showFloat, UNITS, type Unit } from '../../output/status-text.ts'
import { type ArgumentRefusal, inSection, MONITORING } from '../../spec/command-spec.ts'
import { EXIT_USAGE } from '../../spec/exit-code.ts'

const CERTIFICATE_UNITS = ['days', 'weeks', 'months', 'years']

export const PROCESS_SPECS = inSection(MONITORING, [
  {
    name: 'server_version',
    summary: 'Displays the RabbitMQ version that the node reports to clients',
    needs: 'node',
    banner: ({ node }) => `Asking node ${node} for its RabbitMQ version...`,
    result: { kind: 'facts', text: (value) => (isFacts(value) ? `${factText(value, 'value')}\n` : '') },
  },
  {
    name: 'memory_breakdown',
    summary: 'Displays the memory usage of the node by category',
    usage: '[--unit <unit>]',
    options: [{ flags: '--unit <unit>', text: `unit of the sizes: ${Object.keys(UNITS).join(', ')}` }],
    banner: ({ node }) => `Reporting memory breakdown on node ${node}...`,
    check: ({ options: { unit = 'gb' } }) => unitRefusal(String(unit), Object.keys(UNITS)),
    result: {
      kind: 'facts',
      text: (value, { invocation: { options } }) =>
        isFacts(value) ? breakdownText(value, String(options['unit'] ?? 'gb') as Unit) : '', // Checked above.
    },
  },
  {
    name: 'certificates',
    summary: 'Displays the certificates of the listeners of the node',
    banner: ({ node }) => `Certificates of node ${node} ...`,
    result: { kind: 'facts', text: certificatesText },
  },
  {
    name: 'check_certificate_expiration',
    summary: 'Exits with a non-zero code if a certificate of the listeners of the node expires soon',
    usage: '[--within <period>] [--unit <unit>]',
    options: [
      { flags: '--within <period>', text: 'length of the period (default: 4)', isNumber: true },
      { flags: '--unit <unit>', text: `unit of the period: ${CERTIFICATE_UNITS.join(', ')} (default: weeks)` },
    ],
    banner: ({ node }) => `Checking certificate expiration on node ${node} ...`,
    check: ({ options: { unit = 'weeks' } }) => unitRefusal(String(unit), CERTIFICATE_UNITS),
    hasJsonErrors: true,
    result: { kind: 'done', text: (value) => (isFacts(value) ? factText(value, 'message') : '') },
  },
])

function unitRefusal(unit: string, known: readonly string[]): ArgumentRefusal | undefined {
  if (known.includes(unit)) return undefined
  return { exitCode: EXIT_USAGE, text: `"unit '${unit}' is not supported. Please use one of: ${known.join(', ')}"` }
}

function breakdownText(value: Facts, unit: Unit): string {
  const shown = Object.keys(value).map((name) => {
    const part = factsBelow(value, name)
    return `${name}: ${showAmount(factNumber(part, 'bytes'), unit)} (${showFloat(factNumber(part, 'percentage'), 2)}%)\n`
  })
  return `${shown.join('')}\n`
}

function certificatesText(value: Parameters<typeof isFacts>[0]): string {
  const certificates = isFacts(value) ? factList(value, 'certificates').filter(isFacts) : []
  if (certificates.length === 0) return '(none)\n'
  return certificates
    .map((one) => {
      const where = `Interface: ${factText(one, 'interface')}, port: ${factText(one, 'port')}`
      return `${where}, protocol: ${factText(one, 'protocol')}, expires on ${factText(one, 'expires')}\n`
    })
    .join('')
}
