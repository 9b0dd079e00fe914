// Compares every import and every package.json dependency with the table of allowed imports, and fails on any other.
// It also fails on import cycles between the folders of a package; `--cycles PACKAGE...` prints the imports that form them.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { cyclicEdges, type FileImport } from './layers/folder-cycles.ts'
import { crossedBoundary } from './layers/test-boundaries.ts'

/** The packages that each package may import. ARCHITECTURE.md has a diagram of the layers. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  kernel: [],
  codec: ['kernel'],
  'amqp10-codec': ['kernel', 'codec'],
  'node-files': ['kernel'],
  raft: ['kernel'],
  queue: ['kernel'],
  storage: ['kernel', 'codec'],
  model: ['kernel', 'codec', 'amqp10-codec'],
  cluster: ['kernel', 'raft', 'model', 'storage'],
  broker: ['kernel', 'codec', 'amqp10-codec', 'model', 'queue', 'storage', 'cluster'],
  backup: ['kernel', 'codec', 'model', 'cluster', 'broker'],
  stomp: ['kernel', 'codec', 'session'],
  shovel: ['kernel', 'codec', 'amqp10-codec', 'model', 'amqp10'],
  session: ['kernel', 'codec', 'amqp10-codec', 'model', 'storage', 'cluster', 'broker'],
  amqp: ['kernel', 'codec', 'model', 'session'],
  'mqtt-state': ['kernel', 'codec', 'model', 'storage', 'cluster', 'broker', 'session'],
  mqtt: ['kernel', 'codec', 'session', 'mqtt-state'],
  amqp10: ['kernel', 'codec', 'amqp10-codec', 'model', 'session'],
  operations: [
    'kernel',
    'codec',
    'amqp10-codec',
    'model',
    'cluster',
    'broker',
    'session',
    'mqtt-state',
    'shovel',
    'backup',
  ],
  'stream-protocol': ['kernel', 'codec', 'session'],
  // Types only: the console runs in a browser.
  console: ['operations/types', 'migration'],
  migration: ['kernel', 'codec', 'amqp10-codec', 'model', 'broker', 'shovel', 'operations', 'platform'],
  management: ['kernel', 'codec', 'model', 'broker', 'session', 'amqp', 'operations', 'migration', 'console'],
  rpc: ['node-files', 'kernel', 'cluster', 'broker'],
  ctl: ['node-files', 'backup/contents', 'config/plugins', 'kernel', 'rpc/client', 'server/stored-queues'],
  perf: ['kernel', 'codec'],
  config: ['node-files', 'kernel', 'codec', 'model', 'cluster', 'broker', 'shovel', 'rpc'],
  control: [
    'backup',
    'node-files',
    'kernel',
    'codec',
    'model',
    'cluster',
    'broker',
    'shovel',
    'operations',
    'migration',
    'rpc',
    'config',
  ],
  platform: ['kernel', 'codec', 'broker', 'rpc', 'config'],
  tracing: ['kernel', 'broker', 'config', 'platform'],
  'auth-backends': ['kernel', 'model', 'broker', 'management', 'config', 'platform'],
  server: [
    'backup',
    'node-files',
    'auth-backends',
    'migration',
    'platform',
    'tracing',
    'stomp',
    'config',
    'control',
    'kernel',
    'codec',
    'raft',
    'queue',
    'storage',
    'model',
    'cluster',
    'broker',
    'shovel',
    'session',
    'amqp',
    'mqtt',
    'mqtt-state',
    'amqp10',
    'operations',
    'management',
    'stream-protocol',
    'rpc',
  ],
  sim: [
    'backup',
    'kernel',
    'codec',
    'raft',
    'model',
    'queue',
    'storage',
    'cluster',
    'broker',
    'session',
    'amqp',
    'mqtt',
    'mqtt-state',
    'server/lifecycle',
    'testkit/fakes',
    'testkit/ledger',
  ],
  testkit: ['kernel', 'codec', 'storage', 'rpc', 'server'],
}
/** Packages that may touch Node's own modules. */
const WITH_NODE_MODULES = new Set([
  'rpc',
  'ctl',
  'console',
  'perf',
  'server',
  'config',
  'control',
  'operations',
  'management',
  'migration',
  'platform',
  'tracing',
  'auth-backends',
  'node-files',
])
/** Only the simulator's command line and its tests touch the operating system. */
const NODE_MODULE_FILES = new Set(['packages/sim/src/main.ts'])
/** The simulator runs this part of the server. */
const PURE_FOLDER = 'packages/server/src/lifecycle/'
/** `.arbitrary.ts`: generators of random values for property tests. */
const TEST_FILE = /\.(?:test|arbitrary)\.ts$/
const SECOND_ENTRY_POINTS = new Set([
  '@warren/backup/contents',
  '@warren/config/plugins',
  '@warren/rpc/client',
  '@warren/operations/types',
  '@warren/server/lifecycle',
  '@warren/server/stored-queues',
])
const IMPORT =
  /(?:^|\n)\s*(?:import|export)\s[^'"\n;]*?(?:\{[^}]*\}[^'"\n;]*?)?from\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)|(?:^|\n)\s*import\s*['"]([^'"]+)['"]/g
const IMPURE_MEMBERS = /\bMath\.random\b|\bglobalThis\.(?:Date|process|crypto|performance)\b/

type Manifest = { readonly exports?: Record<string, string>; readonly dependencies?: Record<string, string> }

const root = resolve(import.meta.dirname, '..')
const problems: string[] = []
const cyclesToPrint = process.argv[2] === '--cycles' ? process.argv.slice(3) : []
let importCount = 0
for (const name of readdirSync(join(root, 'packages'))) {
  if (!existsSync(join(root, 'packages', name, 'package.json'))) continue
  checkPackage(name)
}
for (const folder of ['packages', 'scripts', 'test']) filesBelow(join(root, folder)).forEach(checkBoundaries)
for (const problem of problems) console.error(problem)
if (problems.length > 0) {
  console.error(`check-layers: ${problems.length} problem(s); the table is in scripts/check-layers.ts`)
  process.exit(1)
}
console.log(`check-layers: ${importCount} imports follow the table`)

function checkPackage(name: string): void {
  const folder = join(root, 'packages', name)
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
  const allowed = ALLOWED[name]
  if (allowed === undefined) {
    problems.push(`packages/${name}: not in the table of layers`)
    return
  }
  for (const dependency of Object.keys(manifest.dependencies ?? {})) {
    if (!dependency.startsWith('@warren/')) continue
    const target = dependency.slice('@warren/'.length)
    if (!allowed.some((row) => row === target || row.startsWith(`${target}/`))) {
      problems.push(`packages/${name}/package.json: may not depend on ${dependency}`)
    }
  }
  const files = filesBelow(folder)
  for (const file of files) checkFile(name, file, allowed, manifest)
  checkFolderCycles(name, files)
}

/** Type-only imports count. Tests and the package's `index.ts` do not. */
function checkFolderCycles(name: string, files: readonly string[]): void {
  const source = join(root, 'packages', name, 'src')
  const imports: FileImport[] = []
  for (const file of files) {
    const from = relative(source, file)
    if (from.startsWith('..') || from === 'index.ts' || TEST_FILE.test(file)) continue
    for (const specifier of specifiersIn(readFileSync(file, 'utf8'))) {
      if (specifier.startsWith('.')) imports.push({ from, to: relative(source, resolve(dirname(file), specifier)) })
    }
  }
  for (const edge of cyclicEdges(imports)) {
    const details = cyclesToPrint.includes(name)
      ? edge.imports.map(({ from, to }) => `\n    ${from} -> ${to}`).join('')
      : ` (${edge.imports.length} imports; list them with --cycles ${name})`
    problems.push(`packages/${name}: folder cycle through ${edge.from} -> ${edge.to}${details}`)
  }
}

function checkBoundaries(file: string): void {
  const from = relative(root, file)
  for (const specifier of specifiersIn(readFileSync(file, 'utf8'))) {
    if (!specifier.startsWith('.')) continue
    const problem = crossedBoundary(from, join(dirname(from), specifier))
    if (problem !== undefined) problems.push(`${from}: imports '${specifier}': ${problem}`)
  }
}

function specifiersIn(text: string): string[] {
  return [...text.matchAll(IMPORT)].map((match) => match[1] ?? match[2] ?? match[3] ?? '')
}

function checkFile(name: string, file: string, allowed: readonly string[], manifest: Manifest): void {
  const shown = relative(root, file)
  const text = readFileSync(file, 'utf8')
  const isProduct = name !== 'testkit' && shown.startsWith(`packages/${name}/src/`) && !TEST_FILE.test(file)
  const mayUseNode = (WITH_NODE_MODULES.has(name) && !shown.startsWith(PURE_FOLDER)) || NODE_MODULE_FILES.has(shown)
  const isPure = isProduct && !mayUseNode
  if (isPure && IMPURE_MEMBERS.test(text))
    problems.push(`${shown}: a pure package uses no Math.random or globals of the process`)
  for (const specifier of specifiersIn(text)) {
    importCount += 1
    const problem = judge(specifier, { name, file, isProduct, isPure, allowed, manifest })
    if (problem !== undefined) problems.push(`${shown}: imports '${specifier}': ${problem}`)
  }
}

type Place = {
  readonly name: string
  readonly file: string
  readonly isProduct: boolean
  readonly isPure: boolean
  readonly allowed: readonly string[]
  readonly manifest: Manifest
}

function judge(specifier: string, place: Place): string | undefined {
  if (specifier.startsWith('.')) {
    const target = resolve(dirname(place.file), specifier)
    const own = join(root, 'packages', place.name)
    if (place.isProduct && !target.startsWith(`${own}/`)) return 'leaves its package'
    return /\.tsx?$/.test(specifier) || specifier.endsWith('.js') || specifier.endsWith('.json')
      ? undefined
      : 'names no file'
  }
  if (specifier.startsWith('node:')) return place.isPure ? 'a pure package touches no node: module' : undefined
  if (specifier.startsWith('@warren/')) {
    const target = specifier.slice('@warren/'.length)
    if (target.includes('/') && !target.startsWith('testkit/') && !SECOND_ENTRY_POINTS.has(specifier))
      return 'a deep import; use the package door'
    // Tests may stand on the simulator and on anything below themselves.
    if (!place.isProduct) return undefined
    if (!place.allowed.includes(target) && !place.allowed.includes(target.split('/')[0] ?? ''))
      return 'not in the table'
    const owner = `@warren/${target.split('/')[0] ?? ''}`
    return place.manifest.dependencies?.[owner] === undefined ? 'not in package.json' : undefined
  }
  const npmName = specifier.startsWith('@')
    ? specifier.split('/').slice(0, 2).join('/')
    : (specifier.split('/')[0] ?? '')
  if (!place.isProduct) return undefined
  return place.manifest.dependencies?.[npmName] === undefined ? 'not in package.json' : undefined
}

function filesBelow(folder: string): string[] {
  const files: string[] = []
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    if (entry.isDirectory() && entry.name !== 'node_modules' && entry.name !== 'generated')
      files.push(...filesBelow(path))
    else if (entry.isFile() && /\.tsx?$/.test(entry.name) && !entry.name.endsWith('.d.ts')) files.push(path)
  }
  return files
}
