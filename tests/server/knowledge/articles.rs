//! Tests `frontdesk ctl apply` with a folder of articles.

use frontdesk_tests::server::TestServer;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn folder_becomes_articles_with_pictures_and_translations() {
    let server = TestServer::start().await;
    let folder = server.data_folder().with_file_name("help");
    std::fs::create_dir_all(folder.join("de")).unwrap();
    let write = |name: &str, content: &[u8]| std::fs::write(folder.join(name), content).unwrap();
    let arguments = ["apply", &folder.to_string_lossy(), "--prune", "--yes"];
    let apply = || server.try_ctl(&server.supervisor_account(), &arguments);
    write("box.png", include_bytes!("../../../services/desk/src/sites/images/samples/photo.png"));
    write("old.md", b"---\naudience: staf\n---\nSecret");
    write("refunds.md", b"# Refunds\n\nIn 5 days.");
    write("de/refunds.md", b"---\ntitle: Geld\nweight: 3\n---\n[Alt](../old.md#a) ![](../box.png)");
    assert!(apply().unwrap_err().contains("old.md: "));
    write("old.md", b"---\nAudiance: staff\n---\nSecret");
    assert!(apply().unwrap_err().contains("did you mean"));
    write("old.md", b"---\naudience: staff\n---\nSecret");
    assert!(apply().unwrap().contains("+ refunds"));
    write("old.md", b"Secret");
    assert!(apply().unwrap().contains("withheld: old stays for staff"));
    write("old.md", b"---\naudience: public\n---\nNews");
    assert!(apply().unwrap().contains("publishes: old in en"));
    write("refunds.md", b"# Refunds\n\nIn 3 days.");
    std::fs::remove_file(folder.join("old.md")).unwrap();
    let unconfirmed = server.try_ctl(&server.supervisor_account(), &arguments[..3]).unwrap_err();
    assert!(unconfirmed.contains("destroys: the article old"), "{unconfirmed}");
    assert!(apply().unwrap().contains("- old"));
    assert!(!apply().unwrap().contains("refunds"));

    let staff = server.supervisor().await;
    let id = staff.call_json("ListArticles", json!({})).await["articles"][0]["articleId"].take();
    let texts = staff.call_json("GetArticle", json!({ "articleId": id })).await["texts"].take();
    assert_eq!(texts[0], json!({ "language": "en", "title": "Refunds", "body": "In 3 days." }));
    assert_eq!(texts[1]["outOfDate"], true);
    assert!(texts[1]["body"].as_str().unwrap().starts_with("[Alt](old#a) ![](/v1/images/"));
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_run_uploads_no_picture() {
    let server = TestServer::start().await;
    let folder = server.data_folder().with_file_name("help");
    let picture = include_bytes!("../../../services/desk/src/sites/images/samples/photo.png");
    std::fs::create_dir(&folder).unwrap();
    std::fs::write(folder.join("box.png"), picture).unwrap();
    std::fs::write(folder.join("box.md"), "![](box.png)").unwrap();
    let path = folder.to_string_lossy();
    let arguments = ["apply", &path, "--dry-run"];

    // A second server tells the picture's address, and that a dry run predicts it.
    let other = TestServer::start().await;
    other.try_ctl(&other.supervisor_account(), &arguments[..2]).unwrap();
    assert!(other.try_ctl(&other.supervisor_account(), &arguments).unwrap().contains("0 changes"));
    let staff = other.supervisor().await;
    let id = staff.call_json("ListArticles", json!({})).await["articles"][0]["articleId"].take();
    let article = staff.call_json("GetArticle", json!({ "articleId": id })).await;
    let address =
        article["texts"][0]["body"].as_str().unwrap().trim_matches(['!', '[', ']', '(', ')']);

    assert!(server.try_ctl(&server.supervisor_account(), &arguments).unwrap().contains("+ box"));

    assert_eq!(other.http_client().get(address).await.status, 200);
    assert_eq!(server.http_client().get(address).await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn folder_of_a_department_is_not_taken_for_a_language() {
    const ENGLISH: &str = "Please ask your manager at least two weeks before you want to take a \
                           holiday, and then enter the days in the calendar of your team.";
    const ITALIAN: &str = "Per favore, chiedi al tuo responsabile almeno due settimane prima di \
                           andare in vacanza, e poi inserisci i giorni nel calendario della squadra.";
    let server = TestServer::start().await;

    for (files, doubtful) in [
        (vec![("leave.md", ENGLISH), ("hr/leave.md", ENGLISH)], Some("hr")),
        (vec![("it/vpn.md", ENGLISH)], Some("it")),
        (vec![("sales/a.md", "Call."), ("it/vpn.md", "Ask.")], Some("it")),
        (vec![("en/a.md", ENGLISH), ("hr/leave.md", ENGLISH)], Some("hr")),
        (vec![("en/hr/leave.md", ENGLISH), ("en/it/vpn.md", "Ask.")], None),
        (vec![("leave.md", ENGLISH), ("it/ferie.md", ITALIAN)], None),
        (vec![("leave.md", ENGLISH), ("hr/leave.md", "Pitajte.")], None),
        (vec![("en/leave.md", ENGLISH), ("fr/leave.md", ENGLISH)], None),
        (vec![("hr/odmor.md", "Pitajte.")], None),
    ] {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in &files {
            let file = folder.path().join(name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }

        let arguments = ["apply", &folder.path().to_string_lossy(), "--dry-run"];
        let error = server.try_ctl(&server.supervisor_account(), &arguments).err();

        assert_eq!(error.is_some(), doubtful.is_some(), "{files:?}: {error:?}");
        if let Some((error, name)) = error.zip(doubtful) {
            assert!(error.contains(&format!("the folder {name} is named")), "{error}");
        }
    }
}
