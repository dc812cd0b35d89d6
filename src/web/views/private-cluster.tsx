import { keyLink } from '../keys/key-link.js'
import { PageHeader } from '../parts/layout.js'

/** Stands in for the views that a private cluster refuses to a visitor without a key. */
export function PrivateCluster() {
  return (
    <>
      <PageHeader title="This cluster is private" />
      <div class="stack">
        <p>
          Only its members can read its values and changes. If you are one,{' '}
          <a href={keyLink()}>open your key</a>.
        </p>
        <p>Otherwise ask a member for an invitation, and open its link.</p>
      </div>
    </>
  )
}
