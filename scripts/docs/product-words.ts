/** Looks up the names that the manual uses in the product's own tables. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fail, ok } from '@warren/kernel'
import { type Fault, shovelFaults, upstreamFaults } from '@warren/shovel'
import { loadConfig } from '../../packages/config/src/load-config.ts'
import { settingsTable } from '../../packages/config/src/schema.ts'
import type { Family, Setting } from '../../packages/config/src/values/setting.ts'
import { parseCommandLine } from '../../packages/ctl/src/command-line/command-line.ts'
import { RESOURCES } from '../../packages/management/src/route-table.ts'
import { checkQueueArguments } from '../../packages/model/src/arguments/queue-arguments.ts'
import { parsePolicyDefinition } from '../../packages/model/src/policies/policy-definition.ts'
import { FEATURE_FLAG_NAMES } from '../../packages/model/src/upgrades/flag-table.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const CONFIG_FILE = '/manual.conf'

const configKeys = Object.values<Setting<unknown> | Family<unknown>>(settingsTable('host')).flatMap((setting) =>
  setting.key === undefined ? [] : [setting.key, ...(setting.kind === 'single' ? (setting.aliases ?? []) : [])],
)
const npmScripts = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { scripts: Record<string, string> }
const paths = Object.keys(RESOURCES).map((path) => path.split('/'))

/** Accepts a key or a prefix of keys. */
export function isConfigKey(name: string): boolean {
  return configKeys.some((key) => key === name || key.startsWith(`${name}.`) || name.startsWith(`${key}.`))
}

export function isQueueArgument(name: string): boolean {
  // No known key accepts this value.
  const wrong = { name, value: { type: 'void' } } as const
  const quorum = { name: 'x-queue-type', value: { type: 'longstr', value: 'quorum' } } as const
  const enabled = new Set(FEATURE_FLAG_NAMES)
  return [[wrong], [quorum, wrong]].some((declared) => checkQueueArguments(declared, enabled) !== undefined)
}

export function isPolicyKey(name: string): boolean {
  const parsed = parsePolicyDefinition(JSON.stringify({ 'ha-mode': 'all', [name]: null }))
  return parsed.ok || parsed.error.kind !== 'unknownKeys'
}

/** Accepts the keys of a shovel definition. */
export function isParameterKey(name: string): boolean {
  return ['amqp091', 'amqp10'].some((protocol) =>
    isRecognised(
      shovelFaults('', { 'src-protocol': protocol, 'dest-protocol': protocol, [name]: null }, () => undefined),
    ),
  )
}

export function isUpstreamKey(name: string): boolean {
  return isRecognised(upstreamFaults('', { [name]: null }, () => undefined, '/'))
}

function isRecognised(faults: readonly Fault[]): boolean {
  return faults.every(({ reason }) => !reason.startsWith('Unrecognised terms'))
}

/** Checks the lines of a configuration file. Files that a key refers to need not exist. */
export function configProblems(lines: readonly string[]): readonly string[] {
  const loaded = loadConfig({
    argv: ['--config', CONFIG_FILE],
    environment: {},
    hostName: 'host',
    homeDirectory: '/',
    workingDirectory: '/',
    readFile: (path) => (path === CONFIG_FILE ? ok(`${lines.join('\n')}\n`) : fail('not here')),
  })
  return loaded.ok ? [] : loaded.error.problems
}

/** `words` follow `ctl`. Arguments may be omitted or replaced by placeholders. */
export function ctlProblem(words: readonly string[]): string | undefined {
  if (words[0]?.startsWith('rabbitmq') === true) return undefined // This selects another program's commands.
  const policy = words[words.indexOf('set_policy') + 3]
  if (words.includes('set_policy') && policy?.startsWith('{') === true) {
    const parsed = parsePolicyDefinition(policy)
    if (!parsed.ok) return `${policy} is no policy: ${parsed.error.kind}`
  }
  const parsed = parseCommandLine(words, { environment: {}, hostName: 'host' })
  if (parsed.ok) return undefined
  if (parsed.error.kind === 'unknownCommand') {
    const { command } = parsed.error
    return command === command.toUpperCase() ? undefined : `ctl has no command ${command}`
  }
  return parsed.error.kind === 'invalid' && parsed.error.text.startsWith('Invalid options')
    ? parsed.error.text.replace(/\s+/g, ' ')
    : undefined
}

/** `path` is relative to `/api`. A path that ends in `/` is a prefix of routes. */
export function isApiPath(path: string): boolean {
  const segments = path.replace(/[?#].*$/, '').split('/')
  const isBeginning = segments.length > 2 && segments.at(-1) === ''
  if (isBeginning) segments.pop()
  return paths.some(
    (known) =>
      (known.length === segments.length || (isBeginning && known.length > segments.length)) &&
      segments.every((segment, at) => known[at]?.startsWith(':') === true || known[at] === segment),
  )
}

export function isNpmScript(name: string): boolean {
  return Object.hasOwn(npmScripts.scripts, name)
}

/**
 * Whether the product's source contains the whole `word`, ignoring case. Metric names occur there without their prefix.
 */
export function isInSources(word: string): boolean {
  sources ??= sourceWords()
  const sought = word.toLowerCase()
  return sources.has(sought) || sources.has(sought.replace(/^rabbitmq_/, ''))
}

/** Whether the product logs this text. */
export function isLogText(text: string): boolean {
  sources ??= sourceWords()
  return logTexts.has(text)
}

let sources: ReadonlySet<string> | undefined
const logTexts = new Set<string>()

function sourceWords(): ReadonlySet<string> {
  const words = new Set<string>()
  for (const folder of ['packages', 'scripts', 'deploy', 'proto']) {
    for (const entry of readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true })) {
      const file = join(entry.parentPath, entry.name)
      if (!entry.isFile() || file.includes('node_modules') || /\.(?:test\.ts|md|json)$/.test(file)) continue
      const text = readFileSync(file, 'utf8')
      for (const [word] of text.matchAll(/[A-Za-z0-9][\w-]*/g)) words.add(word.toLowerCase())
      for (const [, line = ''] of text.matchAll(/\.(?:info|warn|error)\([^'\n]*\s*'([^'\n]+)'/g)) logTexts.add(line)
    }
  }
  return words
}
