//! The subcommands of `dela`, one module each.
//!
//! Invariant: a command sends requests to the node and prints the responses. It has no information
//! about the node that the API does not provide.

mod agencies;
mod agency;
mod audit_log;
mod campaign;
mod check;
mod completions;
mod contract;
mod diff;
mod doctor;
mod edit;
mod export;
mod federation;
mod files;
mod get;
mod handover;
mod held;
mod hide;
mod import;
mod job;
mod leave;
mod links;
mod login;
mod man;
mod multi_file;
mod note;
mod notice;
mod organisations;
mod peers;
mod publish;
mod put;
mod quality;
mod redact;
mod reference;
mod removal;
mod replicas;
mod report;
mod resume;
mod revert;
mod rows;
mod schema;
mod search;
mod session;
mod show;
mod sources;
mod spec;
mod sql;
mod status;
mod suggestions;
mod tables;
mod token;
mod trash;
mod watch;
mod withdraw;

use clap::Subcommand;

use crate::args::Cli;
use crate::error::Error;
use crate::output::Output;

/// The subcommands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Status(status::StatusArgs),
    Doctor(doctor::DoctorArgs),
    #[command(aliases = ["list", "ls", "datasets"])]
    Search(search::SearchArgs),
    #[command(alias = "view")]
    Show(show::ShowArgs),
    Rows(rows::RowsArgs),
    Sql(sql::SqlArgs),
    #[command(alias = "download")]
    Get(get::GetArgs),
    #[command(alias = "editions")]
    Files(files::FilesArgs),
    Diff(diff::DiffArgs),
    Schema(schema::SchemaArgs),
    #[command(alias = "specs")]
    Spec(spec::SpecArgs),
    Check(check::CheckArgs),
    Import(import::ImportArgs),
    Publish(Box<publish::PublishArgs>),
    Edit(Box<edit::EditArgs>),
    #[command(alias = "upload")]
    Put(put::PutArgs),
    #[command(alias = "jobs")]
    Job(job::JobArgs),
    Held(held::HeldArgs),
    Table(multi_file::TableArgs),
    #[command(alias = "contracts")]
    Contract(contract::ContractArgs),
    Redact(redact::RedactArgs),
    Revert(revert::RevertArgs),
    Remove(removal::RemoveArgs),
    Withdraw(withdraw::WithdrawArgs),
    Trash(trash::TrashArgs),
    #[command(alias = "replica")]
    Replicas(replicas::ReplicasArgs),
    Hide(hide::HideArgs),
    #[command(alias = "source")]
    Sources(sources::SourcesArgs),
    #[command(alias = "link")]
    Links(links::LinksArgs),
    #[command(alias = "notes")]
    Note(note::NoteArgs),
    Export(export::ExportArgs),
    Agencies(agencies::AgenciesArgs),
    Agency(agency::AgencyArgs),
    #[command(aliases = ["organisation", "organizations"])]
    Organisations(organisations::OrganisationsArgs),
    #[command(alias = "peer")]
    Peers(peers::PeersArgs),
    Federation(federation::FederationArgs),
    Leave(leave::LeaveArgs),
    Resume(resume::ResumeArgs),
    Login(login::LoginArgs),
    Logout(login::LogoutArgs),
    #[command(alias = "tokens")]
    Token(token::TokenCommand),
    #[command(alias = "sessions")]
    Session(session::SessionCommand),
    #[command(alias = "trace")]
    AuditLog(audit_log::AuditLogArgs),
    Quality(quality::QualityArgs),
    #[command(alias = "suggestion")]
    Suggestions(suggestions::SuggestionsArgs),
    Report(report::ReportArgs),
    Handover(handover::HandoverArgs),
    #[command(alias = "campaigns")]
    Campaign(campaign::CampaignArgs),
    #[command(alias = "notices")]
    Notice(notice::NoticeArgs),
    Watch(watch::WatchArgs),
    Completions(completions::CompletionsArgs),
    #[command(hide = true)]
    Man(man::ManArgs),
    #[command(hide = true)]
    Reference(reference::ReferenceArgs),
}

/// Runs the selected subcommand.
pub(crate) fn run(cli: Cli, output: &mut Output) -> Result<(), Error> {
    let global = &cli.global;
    match cli.command {
        Command::Status(args) => args.run(global, output),
        Command::Doctor(args) => args.run(global, output),
        Command::Search(args) => args.run(global, output),
        Command::Show(args) => args.run(global, output),
        Command::Rows(args) => args.run(global, output),
        Command::Sql(args) => args.run(global, output),
        Command::Get(args) => args.run(global, output),
        Command::Files(args) => args.run(global, output),
        Command::Diff(args) => args.run(global, output),
        Command::Edit(args) => args.run(global, output),
        Command::Handover(args) => args.run(global, output),
        Command::Agency(args) => args.run(global, output),
        Command::Organisations(args) => args.run(global, output),
        Command::Suggestions(args) => args.run(global, output),
        Command::Schema(args) => args.run(global, output),
        Command::Spec(args) => args.run(global, output),
        Command::Check(args) => args.run(global, output),
        Command::Import(args) => args.run(global, output),
        Command::Publish(args) => args.run(global, output),
        Command::Put(args) => args.run(global, output),
        Command::Job(args) => args.run(global, output),
        Command::Redact(args) => args.run(global, output),
        Command::Table(args) => args.run(global, output),
        Command::Contract(args) => args.run(global, output),
        Command::Held(args) => args.run(global, output),
        Command::Revert(args) => args.run(global, output),
        Command::Login(args) => args.run(global, output),
        Command::Logout(args) => args.run(global, output),
        Command::Remove(args) => args.run(global, output),
        Command::Resume(args) => args.run(global, output),
        Command::Withdraw(args) => args.run(global, output),
        Command::Report(args) => args.run(global, output),
        Command::Campaign(args) => args.run(global, output),
        Command::Notice(args) => args.run(global, output),
        Command::Trash(args) => args.run(global, output),
        Command::Replicas(args) => args.run(global, output),
        Command::Hide(args) => args.run(global, output),
        Command::Sources(args) => args.run(global, output),
        Command::Links(args) => args.run(global, output),
        Command::Note(args) => args.run(global, output),
        Command::Export(args) => args.run(global, output),
        Command::Agencies(args) => args.run(global, output),
        Command::Federation(args) => args.run(global, output),
        Command::Peers(args) => args.run(global, output),
        Command::Leave(args) => args.run(global, output),
        Command::Token(args) => args.run(global, output),
        Command::Session(args) => args.run(global, output),
        Command::AuditLog(args) => args.run(global, output),
        Command::Quality(args) => args.run(global, output),
        Command::Watch(args) => args.run(global, output),
        Command::Completions(args) => args.run(output),
        Command::Man(args) => args.run(output),
        Command::Reference(args) => args.run(output),
    }
}
