/** The console's entry point: shows the sign-in form or the page selected by the URL. */
import { useSignalEffect } from '@preact/signals'
import { type JSX, render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Frame } from './frame/frame.tsx'
import { SignInPage } from './frame/sign-in.tsx'
import { Notice } from './parts/notice.tsx'
import { pageAt } from './routes.tsx'
import { address } from './state/address-bar.ts'
import { reasonOf } from './state/api.ts'
import { tabTitle } from './state/cluster.ts'
import { hasStarted } from './state/own-version.ts'
import { isOver, restoreSession, user } from './state/session.ts'

const AGAIN_MS = 3_000

function Console(): JSX.Element {
  const [failure, setFailure] = useState('')
  const begin = (): void => {
    restoreSession().then(
      () => setFailure(''),
      (error: unknown) => {
        setFailure(reasonOf(error))
        setTimeout(begin, AGAIN_MS)
      },
    )
  }
  useEffect(begin, [])
  if (user.value === null)
    return failure === '' ? (
      <p class="loading">Loading …</p>
    ) : (
      <Notice tone="bad" title={failure}>
        The console keeps retrying.
      </Notice>
    )
  if (user.value === undefined) return <SignInPage isAgain={false} />
  return (
    <>
      <Frame>
        <Page />
      </Frame>
      {isOver.value ? <SignInPage isAgain /> : null}
    </>
  )
}

function Page(): JSX.Element {
  const { path, query } = address.value
  const { title, content } = pageAt(path)
  useSignalEffect(() => {
    document.title = tabTitle(title)
  })
  // Each object gets a new page. A policy and an operator policy may have the same path.
  const key = JSON.stringify([path, query['kind']])
  useEffect(() => {
    document.title = tabTitle(title)
    // Screen reader and keyboard users start at the content of the new page.
    if (document.activeElement === document.body || document.activeElement?.closest('nav.side') != null)
      document.getElementById('main')?.focus({ preventScroll: true })
    scrollTo(0, 0)
  }, [key])
  return <div key={key}>{content}</div>
}

hasStarted()
const place = document.getElementById('console')
if (place !== null) render(<Console />, place)
