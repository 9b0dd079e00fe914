// Copies the manual into one folder that every package contains, so that users have the pages of their own version.
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'

const LINK = /\[([^\]]*)\]\((\.\.\/[^)#\s]+)(#[^)\s]*)?\)/g

/** `root` is the clone. A file to which a page links is copied too, and a link to any other page becomes plain text. */
export function copyManual(root, folder) {
  const docs = join(root, 'packages/docs')
  const own = readdirSync(docs).filter((name) => name.endsWith('.md'))
  const pages = [...own.map((name) => join(docs, name)), join(root, 'packages/config/CONFIG.md')]
  cpSync(docs, folder, { recursive: true })
  for (const page of pages) {
    const text = readFileSync(page, 'utf8').replace(LINK, (_link, label, path, anchor = '') => {
      const target = resolve(dirname(page), path)
      if (pages.includes(target)) return `[${label}](${basename(target)}${anchor})`
      if (target.endsWith('.md')) return label
      const copy = `files/${basename(target)}`
      cpSync(target, join(folder, copy))
      return `[${label}](${copy})`
    })
    writeFileSync(join(folder, basename(page)), text)
  }
}
