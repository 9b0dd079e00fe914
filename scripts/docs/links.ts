/** Checks the relative links of Markdown files. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { readMarkdown } from '@warren/testkit/markdown'

const LINK = /\[[^\]]*\]\(([^)\s]+)\)/g
const ELSEWHERE = /^[a-z]+:/

/** Describes the broken links in one line of `file`, which is an absolute path. */
export function brokenLinks(file: string, line: string): string[] {
  const withoutCode = line.replace(/`[^`]*`/g, (code) => ' '.repeat(code.length))
  return [...withoutCode.matchAll(LINK)].flatMap(([, target = '']) => {
    const problem = ELSEWHERE.test(target) ? undefined : problemOf(file, target)
    return problem === undefined ? [] : [`${target}: ${problem}`]
  })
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
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/\]\([^)]*\)/g, ']')
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-')
}
