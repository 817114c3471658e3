//! API endpoints for governance: the council, motions, votes, membership, keys and node policy.

use axum::Json;
use axum::body::Body;
use axum::extract::Extension;
use axum::http::{HeaderMap, StatusCode};
use dela_core::federation::council::Council;
use dela_core::federation::domain;
use dela_os::clock::now;
use dela_protocol::api::{
    ActList, CardText, CouncilReport, DomainCheck, DomainProof, Extended, InvitationText, Join,
    KeyChange, MotionOutcomes, Moving, NewFederation, NewKey, NewMotion, NewResignation, NewVote,
    NodePolicy, Resignation, Voted, WhoseDomain,
};

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::middleware::auth::About;
use crate::request::openapi::DryRunParameter;
use crate::request::{
    JsonBody, NoParameters, Parameters, Segment, blocking, json_body_or_default, sent,
};

type VotedBody = Json<Extended<Voted, MotionOutcomes>>;

/// Names the motion in the audit log, and adds its outcome to the response.
async fn audit_and_respond(council: Council, audit: &About, voted: Voted) -> ApiResult<VotedBody> {
    voted.motion.iter().for_each(|motion| audit.set_target(motion.id));
    let outcomes = council.outcomes(voted.motion.as_slice());
    blocking(move || respond_with_warnings(&council, voted, outcomes)).await
}

fn respond_with_warnings(
    council: &Council,
    base: Voted,
    mut more: MotionOutcomes,
) -> ApiResult<VotedBody> {
    if let Some(motion) = &base.motion {
        more.warnings =
            council.consequences(motion)?.into_iter().map(|warning| warning.english).collect();
    }
    Ok(Json(Extended { base, more }))
}

/// Get the charter, the members and the council's motions
///
/// This node computes the results itself from the signed votes.
#[utoipa::path(
    get,
    path = "/api/v1/federation/council",
    operation_id = "council",
    tag = "agencies",
    responses((status = 200, body = CouncilReport, description = "The state of the council"))
)]
pub(crate) async fn council(
    app: App,
    _: NoParameters,
) -> ApiResult<Json<Extended<CouncilReport, MotionOutcomes>>> {
    let council = app.council()?;
    let report = move || {
        let base = council.report();
        Ok::<_, ApiError>(Extended { more: council.outcomes(&base.motions), base })
    };
    blocking(report).await.map(Json)
}

/// List the council's signed acts
///
/// Returns the exact signed bytes, for independent verification. Motions and votes are `COSE_Sign1`
/// messages, and the hash of the first charter is the federation's id.
#[utoipa::path(
    get,
    path = "/api/v1/federation/acts",
    operation_id = "acts",
    tag = "agencies",
    responses((status = 200, body = ActList, description = "The signed acts"))
)]
pub(crate) async fn acts(app: App, _: NoParameters) -> ApiResult<Json<ActList>> {
    let council = app.council()?;
    blocking(move || Ok::<_, ApiError>(council.acts())).await.map(Json)
}

/// Get this agency's card
///
/// The agency applies for membership with its card, and any agency with a council seat can use the
/// card to admit it. Founding a federation needs a different card: set `to_found`.
#[utoipa::path(
    get,
    path = "/api/v1/federation/card",
    operation_id = "card",
    tag = "agencies",
    params(
        ("to_found" = Option<bool>, Query,
            description = "Return the card for founding a federation"),
    ),
    responses((status = 200, body = CardText, description = "The agency card"))
)]
pub(crate) async fn card(app: App, mut parameters: Parameters) -> ApiResult<Json<CardText>> {
    let to_found = parameters.flag("to_found")?;
    parameters.finish()?;
    let council = app.council()?;
    blocking(move || council.card(to_found, now())).await.map(|card| Json(CardText { card }))
}

/// Propose a motion to the council
///
/// The motion is signed with this agency's seat and counts as its vote in favour. Other nodes show
/// it as soon as they receive it. With `dry_run`, nothing is signed, and the response shows the
/// state that the motion would have, with any warnings.
#[utoipa::path(
    post,
    path = "/api/v1/federation/motions",
    operation_id = "motion",
    tag = "agencies",
    security(("token" = ["govern"])),
    params(DryRunParameter),
    request_body(content = NewMotion, description = "The motion"),
    responses(
        (status = 200, body = Voted, description = "The outcome of a dry run"),
        (status = 201, body = Voted, description = "The motion was proposed"),
        (status = 409, description = "The agency has no seat, or the federation has no council"),
    )
)]
pub(crate) async fn motion(
    app: App,
    Extension(audit): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<(StatusCode, VotedBody)> {
    let dry_run = parameters.flag("dry_run")?;
    let new: NewMotion = sent(parameters, &headers, stream).await?;
    let council = app.council()?;

    if dry_run {
        let preview = move || {
            respond_with_warnings(
                &council,
                council.foresee_motion(new, now())?,
                MotionOutcomes::default(),
            )
        };
        return Ok((StatusCode::OK, blocking(preview).await?));
    }
    let voted = council.move_motion(new, now()).await?;
    Ok((StatusCode::CREATED, audit_and_respond(council, &audit, voted).await?))
}

/// Vote on a motion or sign the first charter
///
/// A vote in favour cannot be retracted. With `dry_run`, nothing is signed, and the response shows
/// the state that the motion would have, with any warnings.
#[utoipa::path(
    post,
    path = "/api/v1/federation/votes",
    operation_id = "vote",
    tag = "agencies",
    security(("token" = ["govern"])),
    params(DryRunParameter),
    request_body(content = NewVote, description = "The motion and the vote on it"),
    responses(
        (status = 200, body = Voted, description = "The outcome of a dry run"),
        (status = 201, body = Voted, description = "The vote was cast"),
        (status = 409, description = "The agency has no seat, or the federation has no council"),
    )
)]
pub(crate) async fn vote(
    app: App,
    Extension(audit): Extension<About>,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<(StatusCode, VotedBody)> {
    let dry_run = parameters.flag("dry_run")?;
    let new: NewVote = sent(parameters, &headers, stream).await?;
    let council = app.council()?;

    if dry_run {
        let preview = move || {
            respond_with_warnings(
                &council,
                council.foresee_vote(&new, now())?,
                MotionOutcomes::default(),
            )
        };
        return Ok((StatusCode::OK, blocking(preview).await?));
    }
    let voted = council.vote(new, now()).await?;
    Ok((StatusCode::CREATED, audit_and_respond(council, &audit, voted).await?))
}

/// Withdraw a motion
///
/// Only the seat that proposed an open motion can withdraw it. The motion still passes if the
/// deciding vote was cast before the withdrawal reached that seat.
#[utoipa::path(
    delete,
    path = "/api/v1/federation/motions/{id}",
    operation_id = "withdraw_motion",
    tag = "agencies",
    security(("token" = ["govern"])),
    params(("id" = String, Path, description = "The motion's id, or a prefix of it")),
    responses(
        (status = 200, body = Voted, description = "The motion was withdrawn"),
        (status = 409, description = "The motion has closed"),
    )
)]
pub(crate) async fn withdraw(
    app: App,
    Extension(audit): Extension<About>,
    Segment(id): Segment,
    _: NoParameters,
) -> ApiResult<VotedBody> {
    let council = app.council()?;
    let voted = council.withdraw(&id, now()).await?;
    audit_and_respond(council, &audit, voted).await
}

/// Leave the federation
///
/// The resignation needs only this agency's signature and takes effect immediately. All other nodes
/// delete the agency's data. To rejoin, the agency must be admitted by the council with a new card.
/// If it has a council seat, an amendment that removes the seat is proposed at the same time. With
/// `dry_run`, nothing is signed, and the response shows the consequences.
#[utoipa::path(
    post,
    path = "/api/v1/federation/resignation",
    operation_id = "resignation",
    tag = "agencies",
    security(("token" = ["govern"])),
    params(DryRunParameter),
    request_body = Option<NewResignation>,
    responses(
        (status = 200, body = Resignation, description = "The outcome of a dry run"),
        (status = 201, body = Resignation, description = "The agency has resigned"),
        (status = 409,
            description = "The agency is not a member, or the remaining council could not make \
            decisions"),
    )
)]
pub(crate) async fn resignation(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> ApiResult<(StatusCode, Json<Extended<Resignation, MotionOutcomes>>)> {
    let dry_run = parameters.flag("dry_run")?;
    let new: NewResignation = json_body_or_default(parameters, &headers, stream).await?;
    let council = app.council()?;

    let mut outcomes = MotionOutcomes::default();
    let reader = council.clone();
    let warnings = blocking(move || reader.consequences_of_resigning()).await?;
    outcomes.warnings.extend(warnings.into_iter().map(|warning| warning.english));
    if dry_run {
        let preview = blocking(move || council.foresee_resignation(new, now()));
        return Ok((StatusCode::OK, Json(Extended { base: preview.await?, more: outcomes })));
    }
    let resignation = council.resign(new, now()).await?;
    Ok((StatusCode::CREATED, Json(Extended { base: resignation, more: outcomes })))
}

/// Rotate the agency's key
///
/// Switches to the next key, which the agency committed to earlier and which a thief of the current
/// key does not have. New signatures by the old key are invalid from then on, and earlier ones stay
/// valid. The optional body sets who can recover the agency; without a body, that is unchanged.
/// Back up the data folder afterwards.
#[utoipa::path(
    post,
    path = "/api/v1/federation/key",
    operation_id = "key",
    tag = "agencies",
    security(("token" = ["govern"])),
    request_body = Option<NewKey>,
    responses((status = 201, body = KeyChange, description = "The key was rotated"))
)]
pub(crate) async fn key(
    app: App,
    headers: HeaderMap,
    parameters: Parameters,
    stream: Body,
) -> ApiResult<(StatusCode, Json<KeyChange>)> {
    let new: NewKey = json_body_or_default(parameters, &headers, stream).await?;
    Ok((StatusCode::CREATED, Json(app.council()?.rotate(new, now()).await?)))
}

/// Verify an agency's domain
///
/// Checks whether `https://<domain>/.well-known/dela.json` or the DNS TXT record at
/// `_dela.<domain>` names the agency. This takes up to 30 seconds. The result is displayed with its
/// date and is informational only.
#[utoipa::path(
    post,
    path = "/api/v1/federation/domains",
    operation_id = "domain",
    tag = "agencies",
    security(("token" = ["govern"])),
    request_body(content = WhoseDomain, description = "The agency whose domain to verify"),
    responses((status = 200, body = DomainCheck, description = "The result of the check"))
)]
pub(crate) async fn domain(
    app: App,
    JsonBody(whose): JsonBody<WhoseDomain>,
) -> ApiResult<Json<DomainCheck>> {
    let council = app.council()?;
    let check = move || council.check_domain(&whose.agency, now());
    blocking(check).await.map(Json)
}

/// Get this node's policy
///
/// The policy controls which agencies' records this node accepts, regardless of the federation's
/// decisions.
#[utoipa::path(
    get,
    path = "/api/v1/federation/policy",
    operation_id = "policy",
    tag = "agencies",
    responses((status = 200, body = NodePolicy, description = "The policy"))
)]
pub(crate) async fn policy(app: App, _: NoParameters) -> ApiResult<Json<NodePolicy>> {
    Ok(Json(app.council()?.policy()))
}

/// Replace this node's policy
///
/// The policy takes effect immediately. A blocked agency's records are deleted from this node, and
/// are fetched from peers again when it is unblocked. Other nodes are not notified and follow their
/// own policies.
#[utoipa::path(
    put,
    path = "/api/v1/federation/policy",
    operation_id = "set_policy",
    tag = "agencies",
    security(("token" = ["govern"])),
    request_body(content = NodePolicy, description = "The complete policy"),
    responses((status = 200, body = NodePolicy, description = "The new policy"))
)]
pub(crate) async fn set_policy(
    app: App,
    JsonBody(new): JsonBody<NodePolicy>,
) -> ApiResult<Json<NodePolicy>> {
    Ok(Json(app.council()?.set_policy(new).await?))
}

/// Serves `/.well-known/dela.json`, which shows that this node's agency controls the requested
/// domain.
pub(crate) async fn well_known(app: App) -> Json<DomainProof> {
    Json(domain::proof(app.index.own()))
}

/// Get an invitation to this node's federation
///
/// The invitation is one line of text that can be sent, printed or scanned. It is not secret and
/// does not grant membership.
#[utoipa::path(
    get,
    path = "/api/v1/federation/invitation",
    operation_id = "invitation",
    tag = "agencies",
    responses((status = 200, body = InvitationText, description = "The invitation"))
)]
pub(crate) async fn invitation(app: App, _: NoParameters) -> ApiResult<Json<InvitationText>> {
    let council = app.council()?;
    blocking(move || Ok::<_, ApiError>(council.invitation())).await.map(Json)
}

/// Join the federation in an invitation
///
/// The node restarts immediately and applies for membership there. This agency's catalogue moves
/// with it. Other agencies' data from the previous federation is set aside in case the node
/// returns.
#[utoipa::path(
    post,
    path = "/api/v1/federation/join",
    operation_id = "join",
    tag = "agencies",
    security(("token" = ["govern"])),
    request_body(content = Join, description = "The invitation"),
    responses(
        (status = 202, body = Moving, description = "The node is switching federation"),
        (status = 409,
            description = "The node is already in that federation, or cannot leave its current \
            one"),
    )
)]
pub(crate) async fn join(
    app: App,
    JsonBody(join): JsonBody<Join>,
) -> ApiResult<(StatusCode, Json<Moving>)> {
    let council = app.council()?;
    let moving = blocking(move || council.join(&join.invitation)).await?;
    Ok((StatusCode::ACCEPTED, Json(moving)))
}

/// Found a federation and move this node to it
///
/// Include the cards of the other founders, if there are any. The federation is founded once every
/// founder has signed.
#[utoipa::path(
    post,
    path = "/api/v1/federation/found",
    operation_id = "found",
    tag = "agencies",
    security(("token" = ["govern"])),
    request_body(content = NewFederation, description = "The terms that the founders agree on"),
    responses(
        (status = 202, body = Moving, description = "The node is switching federation"),
        (status = 409, description = "The node cannot leave its current federation"),
    )
)]
pub(crate) async fn found(
    app: App,
    JsonBody(new): JsonBody<NewFederation>,
) -> ApiResult<(StatusCode, Json<Moving>)> {
    let council = app.council()?;
    let moving = blocking(move || council.found(&new, now())).await?;
    Ok((StatusCode::ACCEPTED, Json(moving)))
}
