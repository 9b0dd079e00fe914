// Compares every import and every package.json dependency with the table of allowed imports, and fails on any other.
// It also fails on import cycles between files, and between the folders of a package; `--cycles PACKAGE...` prints the
// imports that form the latter.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { cyclicEdges, type FileImport, fileCycles, importsAgainst } from './layers/folder-cycles.ts'
import { PACKAGES, packagesThatAre, QUEUE_FOLDERS } from './layers/packages.ts'
import { crossedBoundary } from './layers/test-boundaries.ts'

const PURE_PACKAGES = packagesThatAre('pure')
/** Only the simulator's command line and its tests touch the operating system. */
const NODE_MODULE_FILES = new Set(['packages/sim/src/main.ts'])
/** The simulator runs this part of the server. */
const PURE_FOLDER = 'packages/server/src/lifecycle/'
/** `.arbitrary.ts`: generators of random values for property tests. */
const TEST_FILE = /\.(?:test|arbitrary)\.ts$/
const SECOND_ENTRY_POINTS = new Set([
  '@warren/backup/contents',
  '@warren/broker/transactions',
  '@warren/config/conversion',
  '@warren/config/plugins',
  '@warren/config/service',
  '@warren/fakes/heap',
  '@warren/fakes/ledger',
  '@warren/platform/client-sockets',
  '@warren/rpc/client',
  '@warren/rpc/tls-texts',
  '@warren/operations/types',
  '@warren/server/lifecycle',
  '@warren/server/removal',
  '@warren/server/stored-queues',
])
const IMPORT =
  /(?:^|\n)\s*(?:import|export)\s[^'"\n;]*?(?:\{[^}]*\}[^'"\n;]*?)?from\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)|(?:^|\n)\s*import\s*['"]([^'"]+)['"]/g
const IMPURE_MEMBERS = /\bMath\.random\b|\bglobalThis\.(?:Date|process|crypto|performance)\b/

type Manifest = { readonly exports?: Record<string, string>; readonly dependencies?: Record<string, string> }
type LinterConfiguration = { readonly overrides: readonly { readonly includes: readonly string[] }[] }

const root = resolve(import.meta.dirname, '..')
const problems: string[] = []
const cyclesToPrint = process.argv[2] === '--cycles' ? process.argv.slice(3) : []
const relativeImports: FileImport[] = []
let importCount = 0
for (const name of readdirSync(join(root, 'packages'))) {
  if (!existsSync(join(root, 'packages', name, 'package.json'))) continue
  checkPackage(name)
}
for (const folder of ['packages', 'scripts', 'test']) filesBelow(join(root, folder)).forEach(checkBoundaries)
for (const cycle of fileCycles(relativeImports)) problems.push(`files import each other: ${cycle.join(' -> ')}`)
checkLinterSelection()
for (const problem of problems) console.error(problem)
if (problems.length > 0) {
  console.error(`check-layers: ${problems.length} problem(s); the table is in scripts/layers/packages.ts`)
  process.exit(1)
}
console.log(`check-layers: ${importCount} imports follow the table`)

function checkPackage(name: string): void {
  const folder = join(root, 'packages', name)
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
  const allowed = PACKAGES[name]?.imports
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

/** The linter forbids clocks and timers in pure code. Its configuration is JSON, so it has a copy of the list. */
function checkLinterSelection(): void {
  const { overrides } = JSON.parse(readFileSync(join(root, '.biome.json'), 'utf8')) as LinterConfiguration
  const actual = overrides.find((override) => JSON.stringify(override).includes('noRestrictedGlobals'))?.includes
  const expected = [
    ...PURE_PACKAGES.map((name) => `packages/${name}/src/**`),
    `${PURE_FOLDER}**`,
    ...[...NODE_MODULE_FILES].map((file) => `!${file}`),
    '!**/*.test.ts',
  ]
  if (String(actual) !== String(expected)) {
    problems.push(`.biome.json: the override with noRestrictedGlobals must include ${JSON.stringify(expected)}`)
  }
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
  for (const { from, to } of name === 'broker' ? importsAgainst(QUEUE_FOLDERS, 'queues/', imports) : []) {
    problems.push(`packages/broker/src/${from}: imports ${to}, against the order of QUEUE_FOLDERS`)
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
    const to = join(dirname(from), specifier)
    relativeImports.push({ from, to })
    const problem = crossedBoundary(from, to)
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
  const mayUseNode = (!PURE_PACKAGES.includes(name) && !shown.startsWith(PURE_FOLDER)) || NODE_MODULE_FILES.has(shown)
  const isPure = isProduct && !mayUseNode
  if (isPure && IMPURE_MEMBERS.test(text))
    problems.push(`${shown}: a pure package uses no Math.random or globals of the process`)
  for (const specifier of specifiersIn(text)) {
    importCount += 1
    const problem = problemOf(specifier, { name, file, isProduct, isPure, allowed, manifest })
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

function problemOf(specifier: string, place: Place): string | undefined {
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
      return 'a deep import; use the entry point of the package'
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
