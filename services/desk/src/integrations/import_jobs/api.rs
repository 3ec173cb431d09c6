//! The calls that start, watch and end import jobs. No answer may contain a token.

use super::settings::{
    ImportSettings, name_import_source, parse_login, parse_targets, parse_token,
};
use super::store::{IMPORTS, REPORT_PAGE_LINES, StoredImport, import_job_id};
use crate::integrations::import::ImportTargets;
use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use frontdesk_core::problem;
use frontdesk_desk_core::integrations::import_jobs::{
    ImportPhase, ImportProgress, ImportSourceFailure,
};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use uuid::Uuid;

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<ImportTargets>) {
    handlers.add(preview_import);
    handlers.add(start_import);
    handlers.add(list_imports);
    handlers.add(resume_import);
    handlers.add(cancel_import);
    handlers.add(undo_import);
    handlers.add(get_import_report);
}

async fn preview_import(
    call: ApiCall,
    request: v1::PreviewImportRequest,
) -> Result<v1::ImportPreview, DeskError> {
    let login = parse_login(request.login)?;
    let previous = call.desk.store.find_import_job(call.site(), job_id(&call, &login)).await?;
    let (agents, inboxes) =
        previous.map(|job| (job.settings.agents, job.settings.inboxes)).unwrap_or_default();

    let courier = &call.courier.import_sources;
    let access =
        courier.authorize_at_import_source(call.site(), login).await?.map_err(blame_login)?;
    let mut preview = courier.preview_import_source(access).await?.map_err(blame_login)?;

    let accounts = call.desk.store.list_accounts(call.site()).await?;
    for agent in &mut preview.agents {
        let key = agent.key.to_lowercase();
        let wanted = agents.get(&key).filter(|target| !target.is_empty()).unwrap_or(&key);
        let account = accounts.iter().find(|account| account.email == *wanted);
        agent.target = account.map(|account| account.email.clone()).unwrap_or_default();
    }

    let site = call.desk.find_site_config(call.site()).await?.ok_or(DeskError::NotFound("site"))?;
    for inbox in &mut preview.inboxes {
        let wanted = inboxes.get(&inbox.key.to_lowercase()).unwrap_or(&inbox.name);
        let is_wanted = |name: &str| name.eq_ignore_ascii_case(wanted);
        let queue = site.queues.iter().find(|queue| {
            is_wanted(queue.id.as_str()) || queue.title.as_deref().is_some_and(is_wanted)
        });
        inbox.target = queue.map(|queue| queue.id.to_string()).unwrap_or_default();
    }
    Ok(preview)
}

fn blame_login(failure: ImportSourceFailure) -> ApiError {
    if failure.is_about_token() {
        ApiError::field_problem("login.token", &problem::import_source_rejects_token())
    } else {
        ApiError::field_problem("login.url", &failure.to_problem())
    }
}

async fn start_import(
    call: ApiCall,
    request: v1::StartImportRequest,
) -> Result<v1::ImportJob, DeskError> {
    let store = &call.desk.store;
    let login = parse_login(request.login)?;
    let site = call.desk.find_site_config(call.site()).await?.ok_or(DeskError::NotFound("site"))?;
    let accounts = store.list_accounts(call.site()).await?;
    let agents = parse_targets("agents", request.agents, |email| {
        accounts.iter().any(|account| account.email == email)
    })?;
    let inboxes = parse_targets("inboxes", request.inboxes, |name| {
        site.queues.iter().any(|queue| queue.id.as_str() == name)
    })?;

    let id = job_id(&call, &login);
    call.audit(id, serde_json::json!({ "url": login.url })).await?;
    let previous = store.find_import_job(call.site(), id).await?;
    if let Some(previous) = &previous {
        match previous.progress.phase {
            ImportPhase::Running => return describe_job(&call, previous).await,
            ImportPhase::Undoing => {
                return Err(ApiError::Conflict(problem::import_being_undone().into()).into());
            }
            _ => store.prune_import_report(previous).await?,
        }
    }

    let settings = ImportSettings {
        login: v1::ImportLogin { token: String::new(), docs_token: String::new(), ..login.clone() },
        author: call.author.clone(),
        agents,
        inboxes,
        is_first_run: previous.is_none(),
    };
    let progress = ImportProgress::of_new_run(call.author.at);
    let mut job = StoredImport { site: call.site().clone(), id, settings, progress, tokens: None };
    job.seal_login(store, &login);
    save_job(&call, &job).await?;
    describe_job(&call, &job).await
}

async fn list_imports(
    call: ApiCall,
    _: v1::ListImportsRequest,
) -> Result<v1::ListImportsResponse, DeskError> {
    let mut imports = Vec::new();
    for job in call.desk.store.list_import_jobs(call.site()).await? {
        imports.push(describe_job(&call, &job).await?);
    }
    Ok(v1::ListImportsResponse { imports })
}

async fn resume_import(
    call: ApiCall,
    request: v1::ResumeImportRequest,
) -> Result<v1::ImportJob, DeskError> {
    let mut job = load_job(&call, &request.import_id).await?;
    if job.progress.phase.is_paused() {
        let mut login = job.unseal_login(&call.desk.store);
        if !request.token.is_empty() {
            login.token = parse_token("token", &request.token)?;
        }
        if !request.docs_token.is_empty() {
            login.docs_token = parse_token("docs_token", &request.docs_token)?;
        }

        job.seal_login(&call.desk.store, &login);
        job.progress.enter_phase(ImportPhase::Running, call.author.at);
        save_job(&call, &job).await?;
    }
    describe_job(&call, &job).await
}

async fn cancel_import(
    call: ApiCall,
    request: v1::CancelImportRequest,
) -> Result<v1::ImportJob, DeskError> {
    let mut job = load_job(&call, &request.import_id).await?;
    if job.progress.phase.keeps_token() {
        job.progress.enter_phase(ImportPhase::Cancelled, call.author.at);
        save_job(&call, &job).await?;
    }
    describe_job(&call, &job).await
}

async fn undo_import(
    call: ApiCall,
    request: v1::UndoImportRequest,
) -> Result<v1::ImportJob, DeskError> {
    let mut job = load_job(&call, &request.import_id).await?;
    let phase = job.progress.phase;
    if !matches!(phase, ImportPhase::Undoing | ImportPhase::Undone) {
        job.progress.enter_phase(ImportPhase::Undoing, call.author.at);
        // A run stores records until it notices the end of its lease.
        if matches!(phase, ImportPhase::Running | ImportPhase::Cancelled) {
            job.progress.waits_until = call.author.at + IMPORTS.lease;
        }
        save_job(&call, &job).await?;
    }
    describe_job(&call, &job).await
}

async fn get_import_report(
    call: ApiCall,
    request: v1::GetImportReportRequest,
) -> Result<v1::ImportReport, DeskError> {
    let job = load_job(&call, &request.import_id).await?;
    let skipped: u32 = parse_optional("page_token", &request.page_token)?.unwrap_or(0);

    let lines = call.desk.store.read_import_report(&job, skipped).await?;
    let next_page_token = match lines.len() {
        REPORT_PAGE_LINES => (skipped as usize + REPORT_PAGE_LINES).to_string(),
        _ => String::new(),
    };
    Ok(v1::ImportReport { lines, next_page_token })
}

fn job_id(call: &ApiCall, login: &v1::ImportLogin) -> Uuid {
    import_job_id(call.site(), &name_import_source(login))
}

async fn load_job(call: &ApiCall, id: &str) -> Result<StoredImport, DeskError> {
    let id = id.parse().map_err(|_| ApiError::invalid_field("import_id", "must be a UUID"))?;
    call.desk.store.find_import_job(call.site(), id).await?.ok_or(DeskError::NotFound("import"))
}

async fn save_job(call: &ApiCall, job: &StoredImport) -> Result<(), DeskError> {
    call.desk.store.remove_health_entry(&job.health_subject()).await?;
    call.desk.store.put_import_job(job).await?;
    call.wake_task_workers();
    Ok(())
}

async fn describe_job(call: &ApiCall, job: &StoredImport) -> Result<v1::ImportJob, DeskError> {
    let report_lines = call.desk.store.count_import_report(job).await?;
    let progress = &job.progress;
    let is_running = progress.phase == ImportPhase::Running;
    let is_waiting = is_running && progress.waits_until > call.author.at;
    let time_left = progress.estimate_time_left(call.author.at);

    let counts = progress.tallies.iter().map(|(kind, tally)| v1::ImportCount {
        kind: kind.to_string(),
        total: tally.total,
        imported: tally.imported,
        updated: tally.updated,
        skipped: tally.skipped,
        rejected: tally.rejected,
    });
    Ok(v1::ImportJob {
        import_id: job.id.to_string(),
        login: Some(job.settings.login.clone()),
        state: phase_to_proto(progress.phase).into(),
        started_at: Some(timestamp_to_proto(progress.started_at)),
        ended_at: progress
            .work_due_at()
            .is_none()
            .then(|| timestamp_to_proto(progress.phase_since)),
        counts: counts.collect(),
        seconds_left: time_left.and_then(|left| left.get().div_ceil(1_000).try_into().ok()),
        waits_until: is_waiting.then(|| timestamp_to_proto(progress.waits_until)),
        problem: if is_running && !is_waiting { String::new() } else { progress.problem.clone() },
        report_lines,
        removed: progress.removed,
        kept: progress.kept,
    })
}

fn phase_to_proto(phase: ImportPhase) -> v1::ImportJobState {
    match phase {
        ImportPhase::Running => v1::ImportJobState::Running,
        ImportPhase::NeedsToken => v1::ImportJobState::NeedsToken,
        ImportPhase::Paused => v1::ImportJobState::Paused,
        ImportPhase::Finished => v1::ImportJobState::Finished,
        ImportPhase::Cancelled => v1::ImportJobState::Cancelled,
        ImportPhase::Undoing => v1::ImportJobState::Undoing,
        ImportPhase::Undone => v1::ImportJobState::Undone,
    }
}
