import { keyLink } from '../keys/key-link.js'
import { logIn, useLogin } from './login.js'

/** Follows the sentence that says that something is hidden. */
export function WaysToRead() {
  const { issuer, email, failure } = useLogin()
  if (issuer === undefined || email !== undefined)
    return <a href={keyLink()}>Show it with your key.</a>
  return (
    <>
      <button type="button" onClick={() => void logIn()}>
        Log in
      </button>{' '}
      or <a href={keyLink()}>open your key</a>. {failure?.message}
    </>
  )
}
