/**
 * `warren --check`: runs the steps of a first start that depend only on the configuration and its files, with the code
 * of a start. The metadata is that of a new cluster in memory. Nothing is written, and no port is opened.
 */
import { Oauth2Provider, openBackends } from '@warren/auth-backends'
import { type Check, type Config, cookieProblem } from '@warren/config'
import { findLeftovers } from '@warren/config/conversion'
import { escapeControls, type Log, type LogFields, redact, SILENT_LOG, type VhostName } from '@warren/kernel'
import { domainErrorText } from '@warren/model'
import { definitionSections, type ImportPlace } from '@warren/operations'
import { CertificateReloader, errorWithAdvice, NODE_CLOCK } from '@warren/platform'
import { API_PURPOSE, METRICS_PURPOSE } from '../node/http-ports.ts'
import { type FileContents, importPath } from '../node/load-definitions.ts'
import { withNewCluster } from '../node/new-cluster.ts'
import { loadCertificates } from '../node/open-node.ts'
import { EXIT_CONFIG } from '../node/start-error.ts'
import { checkRabbitmqData, watchTls } from './run-node.ts'

interface CheckOutput {
  log(line: string): void
  error(line: string): void
}

/** The additional inputs of a check of the systemd service. */
interface ServiceInputs {
  /** The files of `--check-definitions`, which were read with the caller's permissions. */
  readonly definitions?: Promise<FileContents> | undefined
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
}

/** Resolves to the exit code. */
export async function checkNode(
  config: Config,
  request: Check,
  terminal: CheckOutput,
  service: ServiceInputs = { problems: [], warnings: [] },
): Promise<number> {
  const output: CheckOutput = {
    log: (line) => terminal.log(escapeControls(line)),
    error: (line) => terminal.error(escapeControls(line)),
  }
  const counts = { errors: service.problems.length, warnings: 0 }
  const warn = (text: string): void => {
    counts.warnings += 1
    output.error(`warren: warning: ${redact(text)}`)
  }
  const log = warningLog(warn)
  for (const warning of [...config.warnings, ...service.warnings]) warn(warning)
  for (const leftover of await findLeftovers(config, request)) warn(leftover)
  for (const problem of service.problems) output.error(`warren: ${problem}`)
  if (config.formation === undefined && config.formationRefusal !== undefined)
    warn(`a node without data will not start: ${config.formationRefusal}`)
  output.log(`Node name: ${config.nodeName}`)
  output.log(`Configuration files: ${config.configFiles.join(', ') || '(none)'}`)
  for (const notice of config.notices) output.log(`Changed default: ${notice}`)
  for (const difference of request.differences) output.log(`Differs from RabbitMQ: ${difference}`)
  const checkImport = async (): Promise<void> =>
    output.log(await checkDefinitions(config, request, log, service.definitions))
  for (const step of [...fileSteps(config, log), checkImport]) {
    try {
      await step()
    } catch (error) {
      counts.errors += 1
      for (const line of errorWithAdvice(error).split(/\n+/)) output.error(`warren: ${redact(line)}`)
    }
  }
  const hasFailed = counts.errors > 0 || (request.failsOnWarnings && counts.warnings > 0)
  output.log(`The check ${hasFailed ? 'failed' : 'passed'}. Errors: ${counts.errors}, warnings: ${counts.warnings}.`)
  return hasFailed ? EXIT_CONFIG : 0
}

/** Each step throws as it does during a start. */
function fileSteps(config: Config, log: Log): readonly (() => unknown)[] {
  const { https, metricsTls, singleSignOn } = config
  const clock = NODE_CLOCK
  return [
    () => {
      const problem = cookieProblem(config.cookie, config.cookieFile, config.isCookieFileNamed)
      if (problem !== undefined) throw new Error(problem)
    },
    () => checkRabbitmqData(config, log),
    () => watchTls(config, log)?.close(),
    () => {
      for (const certificate of loadCertificates(config, log).values()) certificate.close()
    },
    () => https && new CertificateReloader({ config: https.tls, purpose: API_PURPOSE, log }).close(),
    () => metricsTls && new CertificateReloader({ config: metricsTls.tls, purpose: METRICS_PURPOSE, log }).close(),
    () => singleSignOn && new Oauth2Provider(singleSignOn, { clock, log }),
    () => openBackends(config, { clock, log, changed: () => {} })?.close(),
  ]
}

/** Resolves to a line that counts the objects of the resulting cluster. */
async function checkDefinitions(
  config: Config,
  { definitions, vhost }: Check,
  log: Log,
  contents: ServiceInputs['definitions'],
): Promise<string> {
  return withNewCluster(config, log, async (place) => {
    const into = vhost === undefined ? {} : { vhost: await withVhost(place, vhost as VhostName) } // Validated there.
    const options = { config, log, signal: AbortSignal.abort(), ...into }
    if (definitions !== undefined) await importPath(place, definitions, options, contents)
    const counts = definitionSections(place.app.metadata).map(({ name, items }) => `${name}: ${[...items].length}`)
    return `A new cluster would have ${counts.join(', ').replaceAll('_', ' ')}.`
  })
}

async function withVhost({ app }: ImportPlace, name: VhostName): Promise<VhostName> {
  if (app.metadata.vhost(name) !== undefined) return name
  const added = await app.propose({ kind: 'addVhost', name, description: '', tags: [] })
  if (added.ok) return name
  throw new Error(
    `--check-vhost: ${added.error.kind === 'unavailable' ? added.error.text : domainErrorText(added.error).text}`,
  )
}

/** Shows the warnings that a start would log. */
function warningLog(warn: (text: string) => void): Log {
  const show = (text: string, fields: LogFields = {}): void => {
    const { file, warning } = fields
    const values = Object.entries(fields).map(([key, value]) => `${key}: ${value}`)
    warn(warning !== undefined ? `${file}: ${warning}` : values.length === 0 ? text : `${text} (${values.join(', ')})`)
  }
  const log: Log = { ...SILENT_LOG, warn: show, error: show, scope: () => log }
  return log
}
