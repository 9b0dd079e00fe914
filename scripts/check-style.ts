// Checks the rules that the formatter and linter cannot: file sizes and names, each package's entry point and README,
// the top level of the repository, the names of classes, and the labels of the rules in file headers.
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { copyFieldReads } from './layers/copy-fields.ts'
import { oldReleaseMentions } from './layers/old-releases.ts'
import { packagesThatAre } from './layers/packages.ts'
import { checkRules } from './rules/rule-labels.ts'

const LINES_MAX = 600
/** A larger folder gets advice but passes, because a hard limit splits files that belong together. */
const FOLDER_FILES_ADVISED = 12
const KEBAB = /^[a-z0-9]+(?:-[a-z0-9]+)*(?:\.property)?(?:\.test|\.config|\.arbitrary|\.d)?\.(?:tsx?|js)$/
const NAMES_REFUSED = /^(?:utils?|helpers?|common|misc|types)\.ts$/
const TOP_LEVEL =
  /^(?:package\.json|package-lock\.json|tsconfig\.json|README\.md|ARCHITECTURE\.md|LICENSE|packages\/|proto\/|deploy\/|scripts\/|test\/|\.)/
const MARKS = [
  { pattern: /@ts-(?:ignore|expect-error|nocheck)/, text: 'silences the compiler' },
  { pattern: /\b(?:test|it|describe)\.(?:only|skip|todo)\(/, text: 'leaves a test out' },
  { pattern: /(?<!await )\bfc\.assert\(/, text: 'does not await a property, whose failure would then pass' },
  { pattern: /\bcatch\s*(?:\([^)]*\)\s*)?\{\s*\}/, text: 'swallows an error' },
] as const
/** Each result of a check is created in one file (decision 0050). */
const CHECK_RESULTS = [
  { brands: 'Grant|QueueGrant|GrantedCommand', source: 'packages/session/src/requests/grants.ts' },
  { brands: 'CheckedMessage', source: 'packages/session/src/publishing/special-message.ts' },
  { brands: 'CheckedContent', source: 'packages/mqtt-state/src/rules/permissions.ts' },
].map(({ brands, source }) => ({ cast: new RegExp(`\\bas\\s+(?:readonly\\s+)?\\(?(?:${brands})\\b`), source }))
/** Memory that clients can make grow comes from the account (decision 0049). An empty buffer does not count. */
const ALLOCATION =
  /\bBuffer\.(?:alloc\((?!0\))|allocUnsafe|concat\(|from\()|\bnew (?:ByteWriter|(?:Uint8|Uint32|Float64)Array)\(|\.toBuffer\(|\bcopy(?:Content|Body)\(/g
const CHARGED_PACKAGES = packagesThatAre('charged')
/** Other product code uses a queue's parts through the views in that folder. */
const QUEUE_PARTS = {
  use: /\b(?:queue|local|target)\??\.(?:machine|pump|admission|consumerRegistry)\b|\{[^{}]*\b(?:machine|pump|admission|consumerRegistry)\b[^{}]*\}(?:: LocalQueue| = queue\b| of .*[qQ]ueues\b)/,
  forbiddenIn: /^packages\/(?!sim\/|broker\/src\/queues\/leader\/)[^/]+\/src\/(?!.*\.test\.ts$)/,
}
/** Other product code has a `QueueHandle`, a `CommitQueue`, a `LeaderQueue` or a view instead of the class. */
const WHOLE_QUEUE = {
  use: /\bLocalQueue\b/,
  forbiddenIn: /^packages\/(?!sim\/|broker\/src\/(?:queues\/|index\.ts))[^/]+\/src\/(?!.*\.test\.ts$)/,
}
/** The core imports nothing that is named after MQTT or STOMP. Its comments may still give examples. */
const PROTOCOL_IMPORT = {
  use: /^(?:import|export) (?:type )?\{[^}]*?(\w*(?:mqtt|stomp)\w*)[^}]*\} from '/im,
  forbiddenIn: /^packages\/(?:broker|queue|resources|transactions)\/src\/(?!.*\.test\.ts$)/,
}
/** Product code asks for a capability, and not for the feature flag behind it. Only `formats/` names old flags. */
const FLAG_QUESTION = /\bfeatureFlags\.(?:has|includes)\((?:'|[A-Z])/
/** The field means something only together with others, which `memberState` combines. */
const MEMBER_FIELD = { use: /\.mayReturn\b(?!\()/, allowedIn: /^packages\/model\/src\/(?:recovery|encoding)\// }
/** The source of the product, in which a class name has one meaning. */
const PRODUCT_SOURCE = /^packages\/(?!sim\/|fakes\/|testkit\/)[^/]+\/src\/(?!.*\.(?:test|arbitrary)\.ts$)/
const EXPORTED_CLASS = /^export (?:abstract )?class (\w+)/gm
const ALLOCATIONS_FILE = 'scripts/allocations.json'

const root = resolve(import.meta.dirname, '..')
const problems: string[] = []
const tracked = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)))
/** The file of each exported class. */
const classes = new Map<string, string>()
const folders = new Map<string, number>()
/** The allocations that each file may have. A count must be lowered when it can be, and is never raised. */
const allowedAllocations: Readonly<Record<string, number>> = JSON.parse(
  readFileSync(join(root, ALLOCATIONS_FILE), 'utf8'),
)

for (const file of tracked) {
  if (!TOP_LEVEL.test(file)) problems.push(`${file}: does not belong at the top level`)
  if (/\.(?:tsx?|js)$/.test(file) && !file.includes('/generated/')) checkSource(file)
}
for (const file of Object.keys(allowedAllocations)) {
  if (!tracked.includes(file)) problems.push(`${file}: does not exist; remove it from ${ALLOCATIONS_FILE}`)
}
for (const [folder, count] of folders) {
  if (count > FOLDER_FILES_ADVISED)
    console.log(`advice: ${folder} has ${count} files; consider grouping them by subject`)
}
for (const name of readdirSync(join(root, 'packages'))) {
  if (!existsSync(join(root, 'packages', name, 'package.json'))) continue
  for (const needed of ['README.md', 'src/index.ts']) {
    // A program has a main.ts instead, and the test kit has one entry point per subject.
    const hasOtherEntry = name === 'testkit' || existsSync(join(root, 'packages', name, 'src/main.ts'))
    if (!(needed === 'src/index.ts' && hasOtherEntry) && !existsSync(join(root, 'packages', name, needed)))
      problems.push(`packages/${name}: has no ${needed}`)
  }
}
// The labels in scripts/rules are examples, and must not count as citations.
const labelled = tracked.filter((file) => /\.(?:ts|md|txt)$/.test(file) && !file.startsWith('scripts/rules/'))
const texts = labelled.map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))
problems.push(...checkRules(texts))
for (const problem of problems) console.error(problem)
if (problems.length > 0) {
  console.error(`check-style: ${problems.length} problem(s)`)
  process.exit(1)
}
console.log(`check-style: ${tracked.length} files keep the rules`)

function checkSource(file: string): void {
  const name = basename(file)
  const text = readFileSync(join(root, file), 'utf8')
  const isTest = name.endsWith('.test.ts')
  if (!KEBAB.test(name)) problems.push(`${file}: a file name is kebab-case`)
  if (NAMES_REFUSED.test(name)) problems.push(`${file}: name the noun it holds`)
  const lines = text.split('\n').length - 1
  if (!isTest && lines > LINES_MAX) problems.push(`${file}: ${lines} lines; at most ${LINES_MAX}`)
  if (!isTest && name !== 'index.ts') folders.set(dirname(file), (folders.get(dirname(file)) ?? 0) + 1)
  if (file.startsWith('scripts/check-')) return // These files contain the patterns that they search for.
  for (const { cast, source } of CHECK_RESULTS) {
    if (file !== source && cast.test(text)) problems.push(`${file}: casts to the result of a check; only ${source} may`)
  }
  if (QUEUE_PARTS.forbiddenIn.test(file) && QUEUE_PARTS.use.test(text))
    problems.push(`${file}: uses a part of a LocalQueue; add what it needs to a view in queues/leader/views`)
  if (WHOLE_QUEUE.forbiddenIn.test(file) && WHOLE_QUEUE.use.test(text))
    problems.push(`${file}: names LocalQueue; use one of the narrow types that local-queue.ts lists`)
  const protocolImport = PROTOCOL_IMPORT.forbiddenIn.test(file) ? PROTOCOL_IMPORT.use.exec(text)?.[1] : undefined
  if (protocolImport !== undefined)
    problems.push(`${file}: imports the protocol-specific ${protocolImport}; add a trait to queue-traits.ts in model`)
  if (PRODUCT_SOURCE.test(file) && !file.includes('/formats/') && FLAG_QUESTION.test(text))
    problems.push(`${file}: asks for a feature flag; use hasCapability, and add a row to capabilities.ts in model`)
  if (PRODUCT_SOURCE.test(file) && !MEMBER_FIELD.allowedIn.test(file) && MEMBER_FIELD.use.test(text))
    problems.push(`${file}: reads a member's mayReturn; use member-state.ts in model`)
  if (PRODUCT_SOURCE.test(file) && !file.startsWith('packages/console/') && /\binstanceof Error\b/.test(text))
    problems.push(`${file}: use Error.isError, because inside Jest the errors of Node.js are no instances of Error`)
  problems.push(...copyFieldReads(file, text))
  if (PRODUCT_SOURCE.test(file)) problems.push(...oldReleaseMentions(file, text))
  if (PRODUCT_SOURCE.test(file)) checkClassNames(file, text)
  const isCharged = PRODUCT_SOURCE.test(file) && CHARGED_PACKAGES.includes(file.split('/')[1] ?? '')
  if (isCharged) checkAllocations(file, text.match(ALLOCATION)?.length ?? 0)
  for (const mark of MARKS) {
    if (mark.pattern.test(text)) problems.push(`${file}: ${mark.text}`)
  }
}

function checkClassNames(file: string, text: string): void {
  for (const [, name = ''] of text.matchAll(EXPORTED_CLASS)) {
    const other = classes.get(name)
    if (other !== undefined) problems.push(`${file}: the class ${name} has the same name as one in ${other}`)
    classes.set(name, file)
  }
}

function checkAllocations(file: string, count: number): void {
  const allowed = allowedAllocations[file] ?? 0
  if (count < allowed) problems.push(`${file}: has ${count} allocations; lower its count in ${ALLOCATIONS_FILE}`)
  else if (count > allowed)
    problems.push(`${file}: has ${count} allocations, ${allowed} allowed; use InputBuffer, Outbox or BodyCopies`)
}
