// Installs the release of RabbitMQ with which benchmarks and long runs compare Warren.
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'

const RELEASE = '4.2.5'

/**
 * Makes `RabbitmqNode` start the reference release, unless `COMPARED_RABBITMQ` already names a release. The first call
 * installs it from conda-forge with micromamba. Returns false if that fails.
 */
export function selectReferenceRabbitmq(): boolean {
  if (process.env['COMPARED_RABBITMQ']) return true
  const prefix = resolve(import.meta.dirname, `../../../../.warren/rabbitmq-${RELEASE}`)
  const sbin = join(prefix, 'lib/rabbitmq/sbin')
  if (!existsSync(sbin)) {
    console.error(`Installing RabbitMQ ${RELEASE} from conda-forge with micromamba ...`)
    const args = [
      'create',
      '-qy',
      '-p',
      prefix,
      '--override-channels',
      '-c',
      'conda-forge',
      `rabbitmq-server=${RELEASE}`,
    ]
    if (spawnSync('micromamba', args, { stdio: ['ignore', 'ignore', 'inherit'] }).status !== 0) return false
  }
  process.env['COMPARED_RABBITMQ'] = sbin
  // The package links `erl` into its `bin`, but not `erl_call`.
  process.env['PATH'] = [join(prefix, 'bin'), join(prefix, 'lib/erlang/bin'), process.env['PATH']].join(delimiter)
  return true
}
