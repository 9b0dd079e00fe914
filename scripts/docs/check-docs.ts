// Checks that every link in a Markdown file resolves, that no link sends an operator out of the manual, that the
// indexes list every page, and that the keys, commands, options, arguments and paths in the manual exist.

import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { CLONE_PAGES, OPERATOR_REASONS } from '@warren/testkit/manual'
import { type CodeBlock, type Markdown, readMarkdown, reasonNotRun } from '@warren/testkit/markdown'
import { CAUSE_PAGE, withCauseTable } from './cause-table.ts'
import { brokenLinks, linksOutOfManual, unlistedPages } from './links.ts'
import {
  configProblems,
  ctlProblem,
  isApiPath,
  isConfigKey,
  isInSources,
  isLogText,
  isNpmScript,
  isParameterKey,
  isPolicyKey,
  isQueueArgument,
  isUpstreamKey,
} from './product-words.ts'

/** The pages whose names are checked. The list of metrics is generated, and the sources compose some of its names. */
const MANUAL = /^(?:README\.md|packages\/(?:docs|development)\/(?!metrics\.md).*\.md)$/
const INDEXES = ['packages/docs/README.md', 'packages/decisions/README.md']
const LANGUAGES = new Set(['erlang', 'sh', 'console', 'ini', 'js', 'ts', ''])
const CODE = /`([^`]+)`/g
/** Names from other software that look like names of the product. */
const OTHERS =
  /^(?:acks_late|acquired-count|src-delete-after-duration|transfer_leadership|idle_since|x-jms-topic|amqp-connection-manager|php-amqplib|node_modules|docker-compose|--stop-timeout|connection\.blocked|node-\d|that-machine|(?:exchange|queue)_not_found|is_internal_user|rabbitmq_definition_format|queue_exchange_metrics)$/
const CTL = /(?:^|[\s(;&|])(?:npx )?ctl ((?:'[^']*'|[^'|;&)#])+)/g
const API_URL = /(?:(?<!=http:\/\/127\.0\.0\.1):\d{4,5}\/api|\$api)(\/[^\s'"?]*)/g

const root = resolve(import.meta.dirname, '../..')
const problems: string[] = []
const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '*.md'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)))

for (const file of files) {
  const page = readMarkdown(readFileSync(join(root, file), 'utf8'))
  for (const [index, line] of page.prose.entries())
    report(file, index + 1, [...brokenLinks(join(root, file), line), ...linksOutOfManual(join(root, file), line)])
  if (MANUAL.test(file)) checkPage(file, page)
}
for (const index of INDEXES)
  for (const page of unlistedPages(join(root, index))) problems.push(`${index}: add a link to ${page}`)
const causePage = readFileSync(join(root, CAUSE_PAGE), 'utf8')
if (withCauseTable(causePage) !== causePage)
  problems.push(
    `${CAUSE_PAGE}: the table of causes is outdated; run node scripts/bootstrap.js scripts/docs/cause-table.ts`,
  )
for (const problem of problems) console.error(problem)
if (problems.length > 0) {
  console.error(
    `check-docs: ${problems.length} problem(s); names of other programs are let through by OTHERS, in this script`,
  )
  process.exit(1)
}
console.log(`check-docs: ${files.length} pages have valid links and names`)

function report(file: string, line: number, found: readonly (string | undefined)[]): void {
  for (const problem of found) if (problem !== undefined) problems.push(`${file}:${line}: ${problem}`)
}

function checkPage(file: string, { prose, blocks }: Markdown): void {
  let heads: readonly string[] = []
  for (const [index, line] of prose.entries()) {
    const cells = line.startsWith('|') ? line.split('|').slice(1, -1) : undefined
    const isHead = cells !== undefined && heads.length === 0
    if (isHead || cells === undefined) heads = (cells ?? []).map((cell) => cell.trim())
    const names = [...line.matchAll(CODE)].map(([, name = '']) => problemOfName(name))
    report(file, index + 1, names)
    for (const [at, cell] of (isHead ? [] : (cells ?? [])).entries())
      report(file, index + 1, problemsOfCell(heads[at], cell))
  }
  for (const block of blocks) checkBlock(file, block)
}

/** Checks a table cell according to the heading of its column. */
function problemsOfCell(head: string | undefined, cell: string): readonly (string | undefined)[] {
  return [...cell.matchAll(CODE)].map(([, name = '']) => {
    if (head === 'argument') return isQueueArgument(name) ? undefined : `no queue has the argument ${name}`
    if (head === 'policy key') return isPolicyKey(name) ? undefined : `no policy has the key ${name}`
    if (head === 'upstream key') return isUpstreamKey(name) ? undefined : `no upstream has the key ${name}`
    if (head === 'parameter key') return isParameterKey(name) ? undefined : `no shovel has the key ${name}`
    if (head === 'text') return isLogText(name) ? undefined : `no line of the log says: ${name}`
    if (head === 'below `/api`' && name.startsWith('/')) return apiProblem(name)
    const isKey = isConfigKey(name) || isPolicyKey(name)
    return head !== 'key' || isKey ? undefined : `neither a configuration nor a policy has the key ${name}`
  })
}

/** Checks a name in backquotes. */
function problemOfName(name: string): string | undefined {
  if (OTHERS.test(name)) return undefined
  if (name.startsWith('ctl ')) return ctlProblem(wordsOf(name.slice('ctl '.length)))
  const script = /^npm run ([\w-]+)/.exec(name)?.[1]
  if (script !== undefined) return isNpmScript(script) ? undefined : `there is no npm run ${script}`
  if (name.startsWith('/api/')) return apiProblem(name.slice('/api'.length))
  if (/^(?:packages|scripts|test|deploy|proto)\/[\w./-]*$/.test(name))
    return existsSync(join(root, name)) ? undefined : `there is no ${name}`
  if (FEATURE_FLAG_NAMES.includes(name)) return undefined
  const key = /^([a-z]\w*(?:\.[\w<>$]+)+) = /.exec(name)?.[1] ?? name
  if (/^[a-z][a-z\d]*_\w*(?:\.[\w<>$]+)+$/.test(key)) return isConfigKey(key) ? undefined : `no key ${key}`
  const isName = /^(?:--)?[A-Za-z][A-Za-z\d]*(?:[_-][A-Za-z\d]+)+$/.test(name) || /^--[a-z]+$/.test(name)
  return !isName || isInSources(name.replace(/^--/, '')) ? undefined : `the product knows no ${name}`
}

function apiProblem(path: string): string | undefined {
  return ['/index.html', '/openapi.json'].includes(path) || isApiPath(path)
    ? undefined
    : `the HTTP API has no path ${path}`
}

function checkBlock(file: string, block: CodeBlock): void {
  if (!LANGUAGES.has(block.language)) report(file, block.line - 1, [`a fence says nothing of ${block.language}`])
  if (block.language === 'ini') report(file, block.line, configProblems(block.lines))
  if (block.language !== 'sh' && block.language !== 'console') return
  const reason = reasonNotRun(block)
  const isForOperators = file !== 'README.md' && !CLONE_PAGES.includes(basename(file))
  if (isForOperators && reason !== undefined && !OPERATOR_REASONS.includes(reason))
    report(file, block.line - 1, ["an operator's page must run this block on the service: see scripts/docs/README.md"])
  for (const [index, line] of block.lines.entries()) {
    if (block.language === 'console' && !line.startsWith('$ ')) continue
    const commands = [...line.matchAll(CTL)].map(([, words = '']) => ctlProblem(wordsOf(words)))
    const urls = [...line.matchAll(API_URL)].map(([, path = '']) => apiProblem(path))
    report(file, block.line + index, [...commands, ...urls])
  }
}

/** Splits words as a shell does. A placeholder in angle brackets is one word, and optional parts are included. */
function wordsOf(text: string): readonly string[] {
  const plain = text.replace(/<[^>]*>/g, 'X').replace(/^\[(.*?)\]/, '$1')
  return [...plain.matchAll(/'([^']*)'|"([^"]*)"|[^\s'"]+/g)].map(([word, single, double]) => single ?? double ?? word)
}
