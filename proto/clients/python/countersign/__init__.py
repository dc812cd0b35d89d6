"""Propose, approve, read and verify changes of a Countersign cluster."""
from ._canonical import canonical_json
from ._client import Batch, Client, Entry, Listing, Result
from ._envelope import Signer, cluster_id_of
from ._errors import CountersignError
from ._receipt import Rollback, StandingApproval, Temporary, UndoingChange, VerifiedChange, verify_receipt
from ._reporter import Reporter
from ._review import Review
from ._values import DELETED, Sealed

__all__ = [
    'DELETED', 'Batch', 'Client', 'CountersignError', 'Entry', 'Listing', 'Reporter', 'Result', 'Review', 'Rollback',
    'Sealed', 'Signer', 'StandingApproval', 'Temporary', 'UndoingChange', 'VerifiedChange', 'canonical_json', 'cluster_id_of',
    'verify_receipt',
]
