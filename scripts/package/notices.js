// Collects the licence notices of npm packages. It is plain JavaScript, because build.js runs on any supported Node.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const NOTICES_FILE = 'THIRD-PARTY-NOTICES.txt'
/** Lists the packages whose code is inside dist/, by their paths in package-lock.json. */
export const BUNDLED_FILE = 'bundled-packages.json'

const LICENCE_FILE = /^(?:third-party-)?(?:licen[cs]e|notice|copying)/i
const RULE = '='.repeat(80)

/**
 * Returns the paths of the packages that a bundle's modules come from, such as `node_modules/preact`.
 * @param {readonly string[]} moduleIds
 */
export function packagesOf(moduleIds) {
  const paths = moduleIds.flatMap((id) => {
    // The bundler adds helper functions of its own.
    if (/^\0?(?:rolldown|@oxc-project)/.test(id)) return ['node_modules/rolldown']
    return /(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+/.exec(id.replaceAll('\\', '/'))?.[0].slice(0, -1) ?? []
  })
  return [...new Set(paths)].sort()
}

/**
 * Returns the name, version and licence files of the package in each folder. Throws if one states no licence.
 * @param {readonly string[]} folders
 */
export function noticesOf(folders) {
  const notices = [...new Set(folders.map(noticeOf))].sort()
  return `Warren is distributed with the following software, under these licences.\n\n${notices.join('\n')}`
}

/** @param {string} folder */
function noticeOf(folder) {
  const { name, version, license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && LICENCE_FILE.test(entry.name))
    .map((entry) => entry.name)
    .sort()
    .map((file) => readFileSync(join(folder, file), 'utf8').trim())
  if (texts.length === 0) {
    if (typeof license !== 'string') throw new Error(`${name} ${version} states no licence, so it cannot be bundled`)
    texts.push(
      `The package has no licence file. Licence: ${license}. Author: ${author?.name ?? author ?? 'not stated'}.`,
    )
  }
  return `${RULE}\n${name} ${version}\n${RULE}\n\n${texts.join('\n\n')}\n`
}
