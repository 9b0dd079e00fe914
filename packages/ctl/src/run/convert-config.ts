/** `migrate config` converts a copy of RabbitMQ's configuration directory. It contacts no node. */
import type { ConversionReport } from '@warren/config/conversion'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_CONFIG, EXIT_USAGE } from '../spec/exit-code.ts'
import { showMisuse } from './command-failure.ts'
import type { CtlRun } from './ctl-run.ts'

export function isConversion({ spec, arguments: [step] }: Invocation): boolean {
  return spec.name === 'migrate' && step === 'config'
}

/** Resolves to the exit code. */
export async function runConversion(invocation: Invocation, run: CtlRun): Promise<number> {
  const { spec, options, arguments: given } = invocation
  const misuse = (text: string): number => showMisuse({ kind: 'invalid', exitCode: EXIT_USAGE, text, spec }, run)
  const [source, nodes, output] = [given[1], options['nodes']?.toString(), options['output']?.toString()]
  if (!source || !nodes || !output) return misuse('migrate config needs a copy of /etc/rabbitmq, --nodes and --output.')

  // Imported late, because it loads all settings of a node.
  const { convertDirectory, parseMachines } = await import('@warren/config/conversion')
  const machines = parseMachines(nodes)
  if (!machines.ok) return misuse(`--nodes: ${machines.error}`)
  const certificates = options['certificates']?.toString()
  const report = convertDirectory({ source, output, machines: machines.value, certificates }, run.environment)
  if (!report.ok) {
    run.output.writeError(
      `Error:\n${listed('Nothing was written. Correct this, and run the command again:', report.error)}`,
    )
    return EXIT_CONFIG
  }
  run.output.write(invocation.formatter === 'json' ? `${JSON.stringify(report.value)}\n` : reportText(report.value))
  return 0
}

function reportText({ changes, remaining, directories, destination }: ConversionReport): string {
  const groups = [...Map.groupBy(changes, ({ reason }) => reason)].map(([reason, group]) =>
    [...group.map(({ text }) => text), `  Reason: ${reason}`].join('\n  '),
  )
  return [
    listed('Changes:', groups),
    listed('Still to do:', remaining),
    `Wrote ${directories.join(', ')}.\n`,
    `On each machine, copy the content of its directory to ${destination}, and run: chmod -R g+rX ${destination} && warren --check\n`,
  ].join('')
}

function listed(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : `${title}\n${lines.map((line) => `  ${line}\n`).join('')}`
}
