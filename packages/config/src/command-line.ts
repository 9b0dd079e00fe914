/** The flags of `warren`, derived from the table of settings. */

import { fail, ok, type Result } from '@warren/kernel'
import { Command, CommanderError, Option } from 'commander'
import type { SettingsTable } from './schema.ts'
import { SERVICE_FLAG } from './service/installation.ts'
import type { ServiceCommand } from './service/service-description.ts'
import type { Family, Setting } from './values/setting.ts'

/** The node is not started. Its configuration and definitions are only checked. */
export interface CheckRequest {
  /** Definitions to import after those of the configuration. */
  readonly definitions: string | undefined
  /** The vhost into which `definitions` are imported. */
  readonly vhost: string | undefined
  readonly failsOnWarnings: boolean
}

type CommandLine =
  | { readonly kind: 'help'; readonly text: string }
  | { readonly kind: 'version' }
  | (ServiceCommand & { readonly kind: 'flags'; readonly check: CheckRequest | undefined })

/** Fails with one sentence for the user. */
export function parseCommandLine(argv: readonly string[], table: SettingsTable): Result<CommandLine, string> {
  const program = new Command('warren')
    .description('A clustered message broker. Runs one node in the foreground.')
    .helpOption(false)
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({ writeOut: () => undefined, writeErr: () => undefined })
    .configureHelp({ showGlobalOptions: false })
  const fields = new Map<string, string>()
  for (const [field, setting] of Object.entries<Setting<unknown> | Family<unknown>>(table)) {
    if (setting.kind === 'family' || setting.flag === undefined) continue
    const option = new Option(setting.flag, describe(setting))
    program.addOption(option)
    fields.set(option.attributeName(), field)
  }
  // Listed for the help only: the flag is handled before the configuration is read.
  program.option(
    '--detached',
    'Runs the node in the background and logs to warren.log in the data directory. Also: -detached.',
  )
  program
    .option(SERVICE_FLAG, 'For the systemd unit: uses /etc/warren, /var/lib/warren and /var/log/warren by default.')
    .option('--check', 'Checks the configuration and the definitions that it loads, and exits. Starts no node.')
    .option('--check-definitions <path>', 'Like --check, and also checks this definitions file or folder.')
    .option('--check-vhost <vhost>', 'With --check-definitions: the file is imported into this virtual host.')
    .option('--fail-on-warnings', 'With --check or --check-definitions: a warning fails the check too.')
  program.option('-h, --help', 'Shows this help.').option('-v, --version', 'Shows the version.')
  try {
    program.action(() => undefined).parse([...argv], { from: 'user' })
  } catch (error) {
    if (error instanceof CommanderError) return fail(error.message.replace(/^error: /, '').replaceAll('\n', ' '))
    throw error
  }
  const given = program.opts<Record<string, string | boolean>>()
  if (given['help'] === true) return ok({ kind: 'help', text: `${program.helpInformation()}${FOOTER}` })
  if (given['version'] === true) return ok({ kind: 'version' })
  const flags = new Map<string, string>()
  for (const [attribute, field] of fields) {
    const value = given[attribute]
    if (typeof value === 'string') flags.set(field, value)
  }
  const [definitions, vhost] = [given['checkDefinitions']?.toString(), given['checkVhost']?.toString()]
  const isCheck = given['check'] === true || definitions !== undefined
  const failsOnWarnings = given['failOnWarnings'] === true
  if (vhost !== undefined && definitions === undefined) return fail('--check-vhost needs --check-definitions')
  if (failsOnWarnings && !isCheck) return fail('--fail-on-warnings needs --check or --check-definitions')
  const check = isCheck ? { definitions, vhost, failsOnWarnings } : undefined
  return ok({ kind: 'flags', flags, hasServiceFlag: given['service'] === true, check })
}

const FOOTER = `
Flags override environment variables, which override the configuration file.
CONFIG.md (in packages/config) describes all settings.
`

function describe(setting: Setting<unknown>): string {
  const preset = setting.defaultText ?? String(setting.default)
  return `${setting.text} Default: ${preset}. Environment: ${(setting.environment ?? []).join(', ')}.`
}
