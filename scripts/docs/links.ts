/** Checks the relative links of Markdown files. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { readMarkdown } from '@warren/testkit/markdown'

const LINK = /\[[^\]]*\]\(([^)\s]+)\)/g
const ELSEWHERE = /^[a-z]+:/
const ROOT = resolve(import.meta.dirname, '../..')
const OPERATORS_PAGE = /^(?:README\.md|packages\/config\/CONFIG\.md|packages\/docs\/.*)$/
/** Besides their own pages, operators may be sent to these. The front page links to the contributors' pages. */
const ALSO_FOR_OPERATORS =
  /^(?:ARCHITECTURE\.md|\.github\/(?:SECURITY|CONTRIBUTING)\.md|scripts\/bench\/README\.md#commands)$/

/** Describes the broken links in one line of `file`, which is an absolute path. */
export function brokenLinks(file: string, line: string): string[] {
  return targetsOf(line).flatMap((target) => {
    const problem = problemOf(file, target)
    return problem === undefined ? [] : [`${target}: ${problem}`]
  })
}

/** Describes the links that lead from an operator's page to a README, a decision or another page outside the manual. */
export function linksOutOfManual(file: string, line: string): string[] {
  if (!OPERATORS_PAGE.test(relative(ROOT, file))) return []
  return targetsOf(line)
    .filter((target) => leavesManual(file, target))
    .map((target) => `${target}: operators read only the manual; state the fact in it`)
}

/** Returns the pages in the folder of `index`, which is an absolute path, to which the index has no link. */
export function unlistedPages(index: string): string[] {
  const folder = dirname(index)
  const targets = readMarkdown(readFileSync(index, 'utf8')).prose.flatMap(targetsOf)
  const listed = new Set([index, ...targets.map((target) => resolve(folder, target.replace(/#.*/, '')))])
  return readdirSync(folder).filter((name) => name.endsWith('.md') && !listed.has(resolve(folder, name)))
}

function leavesManual(file: string, target: string): boolean {
  const [path = '', anchor] = target.split('#')
  if (path === '') return false
  const page = relative(ROOT, resolve(dirname(file), path))
  if (OPERATORS_PAGE.test(page)) return false
  if (ALSO_FOR_OPERATORS.test(page) || ALSO_FOR_OPERATORS.test(`${page}#${anchor}`)) return false
  // A link to a folder shows its README.
  return page.endsWith('.md') || page === 'packages/decisions' || existsSync(resolve(ROOT, page, 'README.md'))
}

function targetsOf(line: string): string[] {
  const withoutCode = line.replace(/`[^`]*`/g, (code) => ' '.repeat(code.length))
  return [...withoutCode.matchAll(LINK)].map(([, target = '']) => target).filter((target) => !ELSEWHERE.test(target))
}

function problemOf(file: string, target: string): string | undefined {
  const [path = '', anchor] = target.split('#')
  const found = path === '' ? file : resolve(dirname(file), path)
  if (!existsSync(found)) return 'there is no such file'
  if (anchor === undefined) return undefined
  if (statSync(found).isDirectory() || !found.endsWith('.md')) return 'only a page has headings'
  return anchorsOf(found).has(anchor) ? undefined : 'there is no such heading'
}

const anchors = new Map<string, ReadonlySet<string>>()

function anchorsOf(file: string): ReadonlySet<string> {
  const known = anchors.get(file)
  if (known !== undefined) return known
  const found = new Set<string>()
  for (const line of readMarkdown(readFileSync(file, 'utf8')).prose) {
    const heading = /^#{1,6} (.+)$/.exec(line)?.[1]
    if (heading === undefined) continue
    const anchor = anchorOf(heading)
    let number = 0
    while (found.has(number === 0 ? anchor : `${anchor}-${number}`)) number += 1
    found.add(number === 0 ? anchor : `${anchor}-${number}`)
  }
  anchors.set(file, found)
  return found
}

/** The anchor that GitHub generates for a heading. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/\]\([^)]*\)/g, ']')
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-')
}
